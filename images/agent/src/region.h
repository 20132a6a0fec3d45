// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cerrno>

#include "host.h"

namespace o2member {

inline constexpr const char* kHeartbeatMode = "/sys/fs/o2cb/heartbeat_mode";
inline constexpr long kMaxNodeNumber = 254;  ///< the highest number of a node: O2NM_MAX_NODES - 1

/// Throws `installed` where the kernel has none.
std::string heartbeat_mode(Host& host);
/// Names of the cluster directories below the configfs root; several are a mistake that the agent must see.
Names clusters_below(Host& host, const std::string& root);
/// While a cluster has any, a volume may be in use, and no node may change.
Names regions_of(Host& host, const std::string& cluster_path);

/// The node manager's part of a cluster: ROOT/CLUSTER/node/*.
class ClusterTree {
 public:
  /// `wanted`: its name, or empty for the only one there is. Throws `installed` when there is none, or none
  /// of that name, or no node of it is this machine, and `args` when there are several and none was named.
  static ClusterTree find(Host& host, const std::string& root, const std::string& wanted);

  const std::string& root() const { return root_; }
  const std::string& name() const { return name_; }
  std::string path() const { return root_ + "/" + name_; }
  std::string node_path(const std::string& node) const { return path() + "/node/" + node; }
  std::string region_path(const std::string& region) const { return path() + "/heartbeat/" + region; }
  /// Node names and their numbers, 0 to 254.
  const std::map<std::string, long, std::less<>>& nodes() const { return nodes_; }
  bool has(const std::string& node) const { return nodes_.contains(node); }
  /// The node that this machine is.
  const std::string& local_node() const { return own_; }

 private:
  std::string root_;
  std::string name_;
  std::map<std::string, long, std::less<>> nodes_;
  std::string own_;
};

/// The membership of one volume on this node: ROOT/CLUSTER/heartbeat/UUID and its links. The rules that the
/// order of the calls keeps are the kernel's (Documentation/filesystems/ocfs2-heartbeat.rst).
class Region {
 public:
  /// `since`: a node that is linked with this object lived then, as far as is known.
  Region(Host& host, ClusterTree tree, std::string uuid, Clock::time_point since = {})
      : host_(host), tree_(std::move(tree)), uuid_(std::move(uuid)), since_(since) {}
  /// In whichever cluster below `root` it is; nothing when there is none.
  static std::optional<Region> find(Host& host, const std::string& root, const std::string& uuid,
                                    Clock::time_point since = {});

  const ClusterTree& tree() const { return tree_; }
  const std::string& uuid() const { return uuid_; }
  /// Members by node name, each with the name of its link, which is free: what a link points to counts.
  /// Throws where they cannot be read.
  std::map<std::string, std::string, std::less<>> links() const;
  Names members() const;
  Names peers() const { return minus(members(), {tree_.local_node()}); }
  bool has_local_node() const { return members().contains(tree_.local_node()); }
  /// Since when they are known to live, of those that a Region has linked: a fencing before that was of an
  /// earlier life.
  Timestamps alive_since() const;

  /// For a volume that is about to be mounted: the region with `others` and then this node as its members,
  /// and no others. Throws at the first link that cannot be made; leave() then takes back what was made.
  void join(const Names& others);
  /// For a watch that begins: makes the region if it is not there. Throws, besides what links() does, where
  /// the kernel uses the region and this node seems to be no member: then its links have not been seen.
  std::map<std::string, std::string, std::less<>> take_over();
  /// Makes `node` a member. Throws `installed` for a node that is not configured, `generic` with the kernel's
  /// answer.
  void add(const std::string& node);
  /// Ends a membership: the kernel starts recovering the node, so it must be known to be gone. If it is this
  /// node and the region is in use, the machine resets.
  void remove(const std::string& node);
  /// For a volume that is not mounted any more: own link, peers' links, region. Throws and touches nothing
  /// while the kernel still uses the region.
  void leave();
  /// Whether a mount or DLM domain of this machine depends on it. One that is empty is gone afterwards.
  bool in_use() { return try_remove() == EBUSY; }
  /// The same, but changes nothing.
  bool is_mounted() { return has_local_node() && in_use(); }

 private:
  std::string path() const { return tree_.region_path(uuid_); }
  /// Removes an empty region. A mounted volume's region is EBUSY, links or not; one that is not in use but
  /// has links is ENOTEMPTY. So this asks the kernel itself whether taking links away could fence this node.
  int try_remove() const { return host_.remove_directory(path()); }
  /// In /run: the clock begins with the machine, and the links end with it. The link's own time is by a clock
  /// that may be set.
  std::string link_time_path(const std::string& node) const {
    return kRunDir + uuid_ + "." + node + ".linked";
  }
  void create();

  Host& host_;
  ClusterTree tree_;
  std::string uuid_;
  Clock::time_point since_;
};

/// The file fs_state of a mounted volume. Nothing where debugfs is not mounted, or closed to root as well, as
/// it is with lockdown=confidentiality.
std::optional<std::string> fs_state(Host& host, const std::string& uuid);

/// Whether this node still has to recover the journal of node number `node` for a mounted volume. The
/// volume's file fs_state in debugfs tells (ocfs2_osb_dump, fs/ocfs2/super.c); where it cannot be read, any
/// recovery of the volume counts: the kernel has a thread of its name for as long. Throws where neither can
/// be seen.
bool in_recovery(Host& host, const std::string& uuid, long node);

}  // namespace o2member
