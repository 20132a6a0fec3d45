// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "mounts.h"
#include "node_source.h"
#include "parameters.h"
#include "region.h"

namespace o2member {

/// OCFS2's connections to some other nodes.
struct Connections {
  Names working;
  Names stalled;  ///< established, and what is sent is not acknowledged
  Names absent;   ///< none: also the state of a node that has not mounted yet, or has just rebooted

  static Connections to(Host& host, const ClusterTree& tree, const Names& peers);
};

/// Whether the kernel has removed the disk below a mount. One that comes back is another device.
bool disk_is_gone(Host& host, const Mount& mount);
/// What is wrong with the disk below a mount; empty: nothing. Waits for no lock, and not for long.
std::string disk_error(Host& host, const Mount& mount);
/// The mounts of OCFS2 volumes that other nodes may have too, one for each volume.
std::vector<Mount> shared_mounts(Host& host);

/// Notices what makes all nodes wait while the cluster manager sees nothing wrong: a disk that is gone or
/// hangs, a connection of OCFS2 that is broken. Remembers in /run since when.
class Health {
 public:
  /// `owner` names the record. `timeout`: how long trouble may last; 0: nothing is looked at.
  Health(Host& host, const std::string& record_name, Milliseconds timeout)
      : host_(host), path_(kRunDir + record_name + ".health"), timeout_(timeout) {}

  /// Logs any trouble. Returns why this node has to be fenced for the others to go on; empty: it has not.
  std::string check(const std::vector<Mount>& mounts, const ClusterTree& tree, const Names& peers,
                    const GetMembers& members);
  /// Whether the last look returned a reason.
  bool has_fatal_error() const { return read_record().contains("fatal"); }
  /// Whether there was a look, and none for so long.
  bool is_older_than(Milliseconds time) const {
    const Timestamps timestamps = read_record();
    return timestamps.contains("look") && host_.now() - timestamps.at("look") > time;
  }
  void remove_record() const { host_.remove_file(path_); }

 private:
  Timestamps read_record() const;
  /// For how long every look has found `key`, this one included.
  Clock::duration track_duration(const std::string& key);
  /// `limit`: after which this node has to be fenced.
  void report_problem(const std::string& key, const std::string& text,
                      std::optional<Milliseconds> fence_after);
  /// `mounts`: whose disks tell who uses the volumes; none: anybody may.
  void check_connections(const std::vector<Mount>& mounts, const ClusterTree& tree, const Names& peers);

  Host& host_;
  const std::string path_;
  const Milliseconds timeout_;
  Timestamps previous_;  ///< what the last look found, and since when
  Timestamps current_;   ///< the same of this one
  std::string fatal_error_;
};

inline constexpr const char* kWatchHealthRecord = "watch";

/// One look for the watch, at all volumes. Resets this node where it has to be fenced.
void check_health_or_reset(Host& host, const ClusterTree& tree, Milliseconds timeout,
                           const GetMembers& members);

}  // namespace o2member
