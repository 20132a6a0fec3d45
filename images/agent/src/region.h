// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and changes the o2cb cluster in configfs: its nodes, and the heartbeat region whose symbolic links
// are the members of a volume.
#pragma once

#include <cerrno>

#include "host.h"

namespace o2member {

inline constexpr const char* kHeartbeatMode = "/sys/fs/o2cb/heartbeat_mode";
inline constexpr long kMaxNodeNumber = 254;  ///< O2NM_MAX_NODES - 1

/// Returns the kernel's heartbeat mode. Throws Ocf::installed if the kernel has no such setting.
std::string heartbeat_mode(Host& host);
/// Returns all cluster directories below the configfs root, so that the caller can report more than one.
Names clusters_below(Host& host, const std::string& root);
/// Returns the heartbeat regions of a cluster. While any exists, a volume may be in use and the existing
/// nodes must not change.
Names regions_of(Host& host, const std::string& cluster_path);

/// A snapshot of a cluster's nodes in configfs: ROOT/CLUSTER/node/*.
class ClusterTree {
 public:
  /// Reads the cluster named `wanted`, or the only cluster if `wanted` is empty. Throws Ocf::installed if the
  /// cluster does not exist or has no local node. Throws Ocf::args if there are several and none was named.
  static ClusterTree find(Host& host, const std::string& root, const std::string& wanted);

  const std::string& root() const { return root_; }
  const std::string& name() const { return name_; }
  std::string path() const { return root_ + "/" + name_; }
  std::string node_path(const std::string& node) const { return path() + "/node/" + node; }
  std::string region_path(const std::string& region) const { return path() + "/heartbeat/" + region; }
  /// Node names and their numbers, 0 to 254.
  const std::map<std::string, long, std::less<>>& nodes() const { return nodes_; }
  bool has(const std::string& node) const { return nodes_.contains(node); }
  /// Returns the name of this machine's node.
  const std::string& local_node() const { return own_; }

 private:
  std::string root_;
  std::string name_;
  std::map<std::string, long, std::less<>> nodes_;
  std::string own_;
};

/// The membership of one volume on this node: ROOT/CLUSTER/heartbeat/UUID and its links. The methods make
/// their changes in the order that the kernel requires (Documentation/filesystems/ocfs2-heartbeat.rst).
class Region {
 public:
  /// `since` is recorded for each node that this object links, as a time at which the node was alive.
  Region(Host& host, ClusterTree tree, std::string uuid, Clock::time_point since = {})
      : host_(host), tree_(std::move(tree)), uuid_(std::move(uuid)), since_(since) {}
  /// Searches all clusters below `root` for the region. Returns nullopt if it does not exist.
  static std::optional<Region> find(Host& host, const std::string& root, const std::string& uuid,
                                    Clock::time_point since = {});

  const ClusterTree& tree() const { return tree_; }
  const std::string& uuid() const { return uuid_; }
  /// Maps each member to the name of its link. A link may have any name; its target identifies the member.
  /// Throws Failure if the links cannot be read.
  std::map<std::string, std::string, std::less<>> links() const;
  Names members() const;
  Names peers() const { return minus(members(), {tree_.local_node()}); }
  bool has_local_node() const { return members().contains(tree_.local_node()); }
  /// Returns the recorded time of each member that add() has linked. A fencing before that time hit an
  /// earlier incarnation of the node.
  Timestamps alive_since() const;

  /// Prepares the region for a mount: its members become exactly `others` and, linked last, this node. Throws
  /// at the first link that fails. The caller then undoes the changes with leave().
  void join(const Names& others);
  /// Returns the existing links for a watch that starts, and creates the region if it is missing. Throws
  /// Failure if the kernel uses the region but this node's link is not visible, because the list of links
  /// cannot be right then.
  std::map<std::string, std::string, std::less<>> take_over();
  /// Makes `node` a member. Throws Ocf::installed if the node is not configured, and Ocf::generic if the
  /// kernel rejects the link.
  void add(const std::string& node);
  /// Removes a member. The kernel then recovers the node, so the node must be known to be dead or unmounted.
  /// Removing the local node while the region is in use resets this machine.
  void remove(const std::string& node);
  /// After an unmount, removes the local link, then the peers' links, then the region. Throws and changes
  /// nothing while the kernel still uses the region.
  void leave();
  /// Returns whether a mount or DLM domain on this machine uses the region. Removes an empty, unused region
  /// as a side effect.
  bool in_use() { return try_remove() == EBUSY; }
  /// Like in_use(), but without the side effect.
  bool is_mounted() { return has_local_node() && in_use(); }

 private:
  std::string path() const { return tree_.region_path(uuid_); }
  /// Calls rmdir, which fails with EBUSY if the region is in use and with ENOTEMPTY if it is unused but has
  /// links. The result therefore shows whether removing the links could fence this node.
  int try_remove() const { return host_.remove_directory(path()); }
  /// Returns the file in /run that records when `node` was linked, by the monotonic clock. That clock, /run
  /// and the links all start afresh at boot. The link's own timestamp is unsuitable because the wall clock
  /// may jump.
  std::string link_time_path(const std::string& node) const {
    return kRunDir + uuid_ + "." + node + ".linked";
  }
  void create();

  Host& host_;
  ClusterTree tree_;
  std::string uuid_;
  Clock::time_point since_;
};

/// Returns the debugfs file fs_state of a mounted volume. Returns nullopt if debugfs is not mounted or not
/// readable, as with lockdown=confidentiality.
std::optional<std::string> fs_state(Host& host, const std::string& uuid);

/// Returns whether this node has yet to recover the journal of node number `node`, according to fs_state
/// (ocfs2_osb_dump, fs/ocfs2/super.c). Without debugfs, returns whether the volume's recovery thread exists,
/// regardless of the node that it recovers. Throws Failure if neither source is available.
bool in_recovery(Host& host, const std::string& uuid, long node);

}  // namespace o2member
