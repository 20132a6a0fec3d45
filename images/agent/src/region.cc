// SPDX-License-Identifier: GPL-2.0-or-later
#include "region.h"

#include <algorithm>

#include "mounts.h"

namespace o2member {

namespace {

std::string single_cluster_or_fail(const Names& clusters, const std::string& root) {
  if (clusters.size() > 1)
    throw Failure(Ocf::args, "there are several clusters below " + root + " (" + joined(clusters, ", ") +
                                 "): name one with the parameter cluster");
  if (clusters.empty())
    throw Failure(
        Ocf::installed,
        "no cluster below " + root +
            ": `o2member sync` creates it from corosync's nodes; keep the volume off remote nodes by a location constraint");
  return *clusters.begin();
}

Names directories_in(Host& host, const std::string& path) {
  Names names = host.list_or_empty(path);
  std::erase_if(names, [&](const std::string& name) { return !host.is_directory(path + "/" + name); });
  return names;
}

}  // namespace

std::string heartbeat_mode(Host& host) {
  if (const auto mode = host.read(kHeartbeatModePath)) return trimmed(*mode);
  throw Failure(
      Ocf::installed,
      std::string(kHeartbeatModePath) +
          " is missing: the module ocfs2_nodemanager is not loaded, or this kernel does not support membership from userspace; `o2member check` shows what to install");
}

Names list_clusters(Host& host, const std::string& root) {
  return directories_in(host, root);
}

Names list_regions(Host& host, const std::string& cluster_path) {
  return directories_in(host, cluster_path + "/heartbeat");
}

ConfigfsCluster ConfigfsCluster::find(Host& host, const std::string& root, const std::string& cluster_name) {
  const Names clusters = list_clusters(host, root);
  ConfigfsCluster tree;
  tree.root_ = root;
  tree.name_ = cluster_name.empty() ? single_cluster_or_fail(clusters, root) : cluster_name;
  if (!clusters.contains(tree.name_))
    throw Failure(Ocf::installed, "no cluster " + tree.name_ + " below " + root + "; existing clusters: " +
                                      (clusters.empty() ? "none" : joined(clusters, ", ")));
  for (const std::string& node : directories_in(host, tree.path() + "/node")) {
    const auto number = host.read(tree.node_path(node) + "/num");
    if (!number) continue;  // the node was removed concurrently
    tree.nodes_[node] = parse_number(trimmed(*number), kMaxNodeNumber);
    if (host.read_trimmed(tree.node_path(node) + "/local") == "1") tree.local_node_ = node;
  }
  if (tree.local_node_.empty())
    throw Failure(Ocf::installed, "no node in " + tree.path() +
                                      "/node is marked as local; run `o2member sync` to mark this machine");
  return tree;
}

std::optional<Region> Region::find(Host& host, const std::string& root, const std::string& uuid,
                                   Clock::time_point alive_at) {
  if (uuid.empty()) return std::nullopt;
  for (const std::string& name : list_clusters(host, root))
    if (host.is_directory(root + "/" + name + "/heartbeat/" + uuid))
      return Region(host, ConfigfsCluster::find(host, root, name), uuid, alive_at);
  return std::nullopt;
}

std::map<std::string, std::string, std::less<>> Region::links() const {
  std::map<std::string, std::string, std::less<>> links;
  for (const std::string& name : host_.list_or_empty(path()))
    if (const auto target = host_.link_target(path() + "/" + name)) links[last_component(*target)] = name;
  return links;
}

Names Region::members() const {
  Names names;
  for (const auto& [node, link] : links()) names.insert(node);
  return names;
}

Timestamps Region::member_link_times() const {
  constexpr long kMaxTimestamp = 1L << 60;
  Timestamps timestamps;
  for (const std::string& node : members()) {
    const long recorded = parse_number(host_.read_trimmed(link_time_path(node)), kMaxTimestamp);
    if (recorded >= 0) timestamps.emplace(node, Milliseconds(recorded));
  }
  return timestamps;
}

void Region::create() {
  const int error = host_.make_directory(path());
  if (error != 0 && error != EEXIST) fail("cannot create " + path() + ": " + errno_text(error));
}

void Region::join(const Names& other_members) {
  const int error = try_remove();
  if (error != ENOENT && error != ENOTEMPTY && error != 0) fail(path() + ": " + errno_text(error));
  create();
  // Remove the links that an earlier mount attempt may have left. The link of this node must be created last,
  // and nodes that are no longer members must lose their links.
  remove(tree_.local_node());
  for (const std::string& node : set_minus(members(), other_members)) remove(node);
  for (const std::string& node : set_minus(other_members, members()))
    if (node != tree_.local_node()) add(node);
  add(tree_.local_node());
}

std::map<std::string, std::string, std::less<>> Region::adopt_existing_links() {
  auto existing = links();
  if (!existing.contains(tree_.local_node()) && try_remove() == EBUSY)
    fail("cannot determine the members of a volume: the kernel uses the heartbeat region " + path() +
         ", but the symlink that makes this node a member is missing there; unmount the volume on this node");
  create();
  return existing;
}

void Region::add(const std::string& node) {
  if (!tree_.has(node))
    throw Failure(Ocf::installed,
                  "node " + node + " is not configured in " + tree_.path() +
                      "/node; check that corosync uses the same name, and run `o2member sync`");
  const int error = host_.make_link(tree_.node_path(node), path() + "/" + node);
  if (error != 0)
    fail("the kernel refuses to link " + node + " into the heartbeat region " + path() + ": " +
         errno_text(error));
  // An error in writing the link time is ignored. Without that file, any fencing of the node counts as proof
  // that the node is dead, regardless of when the fencing happened.
  const auto since = std::chrono::duration_cast<Milliseconds>(alive_at_.time_since_epoch());
  host_.write(link_time_path(node), std::to_string(since.count()) + "\n");
  host_.log("member of " + uuid_ + ": " + node);
}

void Region::remove(const std::string& node) {
  const auto all = links();
  if (!all.contains(node)) return;
  const int error = host_.remove_file(path() + "/" + all.at(node));
  if (error != 0 && error != ENOENT)
    fail("cannot remove the membership symlink of node " + node + " in " + path() + ": " + errno_text(error));
  host_.remove_file(link_time_path(node));
  host_.log("no member of " + uuid_ + " any more: " + node);
}

void Region::leave() {
  const int error = try_remove();
  if (error == 0 || error == ENOENT) return;
  if (error == EBUSY)
    fail(
        path() +
        " is still in use by another mount of the volume (possibly in another mount namespace) or by a DLM domain; membership is unchanged");
  if (error != ENOTEMPTY) fail("cannot remove " + path() + ": " + errno_text(error));
  remove(tree_.local_node());
  for (const std::string& node : members()) remove(node);
  const int last = try_remove();
  if (last != 0 && last != ENOENT) fail("cannot remove " + path() + ": " + errno_text(last));
}

std::optional<std::string> read_debugfs_fs_state(Host& host, const std::string& uuid) {
  try {
    return host.read("/sys/kernel/debug/ocfs2/" + uuid + "/fs_state");
  } catch (const Failure&) {
    return std::nullopt;
  }
}

bool is_recovering_node(Host& host, const std::string& uuid, long node_number) {
  // The recovery line of fs_state looks like this: "Recovery => Pid: 77  Nodes: 1 3".
  if (const auto state = read_debugfs_fs_state(host, uuid))
    return std::ranges::any_of(split_rows(*state, 2), [&](const auto& words) {
      return words[0] == "Recovery" &&
             std::count(std::ranges::find(words, "Nodes:"), words.end(), std::to_string(node_number)) > 0;
    });
  if (host.read_trimmed("/proc/2/comm") != "kthreadd")
    fail(
        "cannot determine whether a journal is being recovered, so no node may join: mount debugfs on /sys/kernel/debug, or run o2member where kernel threads are visible");
  // When memory is short the kernel keeps only the first 15 characters of a thread's name.
  return std::ranges::any_of(processes(host), [&](const Process& process) {
    return process.name.size() >= 15 && ("ocfs2rec-" + uuid).starts_with(process.name);
  });
}

}  // namespace o2member
