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
std::string disk_trouble(Host& host, const Mount& mount);
/// The mounts of OCFS2 volumes that other nodes may have too, one for each volume.
std::vector<Mount> shared_mounts(Host& host);

/// Notices what makes all nodes wait while the cluster manager sees nothing wrong: a disk that is gone or
/// hangs, a connection of OCFS2 that is broken. Remembers in /run since when.
class Health {
 public:
  /// `owner` names the record. `timeout`: how long trouble may last; 0: nothing is looked at.
  Health(Host& host, const std::string& owner, Milliseconds timeout)
      : host_(host), path_(kRun + owner + ".health"), timeout_(timeout) {}

  /// Logs any trouble. Returns why this node has to be fenced for the others to go on; empty: it has not.
  std::string look(const std::vector<Mount>& mounts, const ClusterTree& tree, const Names& peers,
                   const AskMembers& members);
  /// Whether the last look returned a reason.
  bool has_given_up() const { return recorded().contains("fatal"); }
  /// Whether there was a look, and none for so long.
  bool is_older_than(Milliseconds time) const {
    const Moments moments = recorded();
    return moments.contains("look") && host_.now() - moments.at("look") > time;
  }
  void forget() const { host_.remove_file(path_); }

 private:
  Moments recorded() const;
  /// For how long every look has found `key`, this one included.
  Clock::duration lasts(const std::string& key);
  /// `limit`: after which this node has to be fenced.
  void trouble(const std::string& key, const std::string& text, std::optional<Milliseconds> limit);
  /// `mounts`: whose disks tell who uses the volumes; none: anybody may.
  void look_at_connections(const std::vector<Mount>& mounts, const ClusterTree& tree, const Names& peers);

  Host& host_;
  const std::string path_;
  const Milliseconds timeout_;
  Moments before_;  ///< what the last look found, and since when
  Moments found_;   ///< the same of this one
  std::string fatal_;
};

inline constexpr const char* kWatchHealth = "watch";

/// One look for the watch, at all volumes. Resets this node where it has to be fenced.
void keep_healthy(Host& host, const ClusterTree& tree, Milliseconds timeout, const AskMembers& members);

}  // namespace o2member
