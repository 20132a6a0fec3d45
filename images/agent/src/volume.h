// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "host.h"

namespace o2member {

/// What the superblock of an OCFS2 volume says (struct ocfs2_super_block, fs/ocfs2/ocfs2_fs.h).
struct Volume {
  std::string uuid;               ///< 32 capital hexadecimal digits: the name of its heartbeat region
  bool local = false;             ///< made for one node only (mkfs.ocfs2 -M local)
  bool other_stack = false;       ///< belongs to a cluster stack that is not o2cb
  bool global_heartbeat = false;  ///< wants o2cb's global disk heartbeat
  std::string cluster;            ///< the cluster it is bound to; empty: none

  /// Read from the device itself, not from a tool's output. Nothing if there is no such volume.
  static std::optional<Volume> read(Host& host, const std::string& device,
                                    Host::ReadFrom from = Host::ReadFrom::disk);
  /// Throws unless several nodes of `cluster` can mount it by this agent. Empty `cluster`: any.
  void check(const std::string& device, const std::string& cluster_name) const;
};

/// Empty where the device holds no volume.
inline std::string read_uuid(Host& host, const std::string& device,
                             Host::ReadFrom from = Host::ReadFrom::disk) {
  return Volume::read(host, device, from).value_or(Volume{}).uuid;
}

/// Numbers of the nodes in the volume's slot map: they have it mounted, or died and were not recovered.
/// Nothing when it cannot be read.
std::optional<std::set<long>> slot_holders(Host& host, const std::string& device);

/// By node number, a word for what the node last wrote into the heartbeat area; it changes every second
/// while the node has the volume mounted. Without those that have left in order.
std::map<long, std::string> heartbeats(Host& host, const std::string& device);

/// All devices here that hold an OCFS2 volume.
std::vector<std::string> ocfs2_devices(Host& host);

/// Throws where several disks hold a volume of this UUID, as a disk and its snapshot do. Paths to one disk
/// count once.
void check_uuid_is_unique(Host& host, const std::string& uuid);

}  // namespace o2member
