// SPDX-License-Identifier: GPL-2.0-or-later
// What a volume requires of the cluster that mounts it.
#pragma once

#include <cstdint>
#include <string>

namespace o2lab {

/// The properties of a volume that an image, mkfs options or mount options state. Empty: not stated.
struct VolumeIdentity {
  std::string file_system{};
  std::string stack{};  ///< as OCFS2 names it, such as "o2cb" or "pcmk"
  std::string cluster{};
  std::string heartbeat{};      ///< "local" or "global"
  std::string gfs2_name{};      ///< the part of the lock table after the colon
  std::string lock_protocol{};  ///< of GFS2
  bool is_local = false;        ///< an OCFS2 volume for one node, without a cluster stack
  uint64_t slots = 0;           ///< the node slots of OCFS2, or the journals of GFS2

  /// Returns how many nodes can mount the volume at once, or 0 if that is unknown.
  uint64_t max_mounts() const { return is_local || lock_protocol == "lock_nolock" ? 1 : slots; }

  /// Takes `cluster` and `gfs2_name` from a lock table of the form CLUSTER:NAME.
  void set_lock_table(const std::string& table) {
    const size_t colon = table.find(':');
    cluster = table.substr(0, colon);
    gfs2_name = colon == std::string::npos ? "" : table.substr(colon + 1);
  }
};

}  // namespace o2lab
