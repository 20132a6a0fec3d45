// SPDX-License-Identifier: GPL-2.0-or-later
// Detects hung disks and broken OCFS2 connections, which block all nodes although corosync sees no failure.
#pragma once

#include "mounts.h"
#include "node_source.h"
#include "parameters.h"
#include "region.h"

namespace o2member {

/// The state of OCFS2's (o2net) TCP connections to a set of peers.
struct Connections {
  Names working;
  Names stalled;  ///< established, but sent data is not acknowledged
  Names absent;   ///< no connection; normal for a node that has not mounted yet or has just rebooted

  static Connections to(Host& host, const ClusterTree& tree, const Names& peers);
};

/// Returns whether the kernel has removed the disk of a mount. This is final: a disk that comes back is a new
/// device.
bool disk_is_gone(Host& host, const Mount& mount);
/// Returns an error text if the disk of a mount is gone or does not respond, else an empty string. Takes no
/// cluster lock, and waits at most 10 s.
std::string disk_error(Host& host, const Mount& mount);
/// Returns one mount for each cluster-mounted (not local) OCFS2 volume.
std::vector<Mount> shared_mounts(Host& host);

/// Checks disks and connections, and decides when this node must be fenced. A record in /run keeps the start
/// time of each problem between checks.
class Health {
 public:
  /// `timeout` is how long a problem may last. A timeout of 0 disables the checks.
  Health(Host& host, const std::string& record_name, Milliseconds timeout)
      : host_(host), path_(kRunDir + record_name + ".health"), timeout_(timeout) {}

  /// Logs any problem. Returns the reason why this node must be fenced, or an empty string.
  std::string check(const std::vector<Mount>& mounts, const ClusterTree& tree, const Names& peers,
                    const GetMembers& members);
  /// Returns whether the last check() found that this node must be fenced.
  bool has_fatal_error() const { return read_record().contains("fatal"); }
  /// Returns whether a check has run, and the last one is older than `time`.
  bool is_older_than(Milliseconds time) const {
    const Timestamps timestamps = read_record();
    return timestamps.contains("look") && host_.now() - timestamps.at("look") > time;
  }
  void remove_record() const { host_.remove_file(path_); }

 private:
  Timestamps read_record() const;
  /// Records that this check has found `key`. Returns for how long consecutive checks have found it.
  Clock::duration track_duration(const std::string& key);
  /// Logs a problem, or makes it fatal once it has lasted for `fence_after`.
  void report_problem(const std::string& key, const std::string& text,
                      std::optional<Milliseconds> fence_after);
  /// The disks of `mounts` show which peers use the volumes. If `mounts` is empty, all peers count as users.
  void check_connections(const std::vector<Mount>& mounts, const ClusterTree& tree, const Names& peers);

  Host& host_;
  const std::string path_;
  const Milliseconds timeout_;
  Timestamps previous_;  ///< the problems that the previous check found, with their start times
  Timestamps current_;   ///< the problems that the current check has found, with their start times
  std::string fatal_error_;
};

inline constexpr const char* kWatchHealthRecord = "watch";

/// Runs one health check of all volumes for `o2member watch`. Resets this node if it must be fenced.
void check_health_or_reset(Host& host, const ClusterTree& tree, Milliseconds timeout,
                           const GetMembers& members);

}  // namespace o2member
