// SPDX-License-Identifier: GPL-2.0-or-later
#include "sync.h"

#include <cerrno>

#include "region.h"

namespace o2member {

namespace {

constexpr const char* kClusterStack = "/sys/fs/ocfs2/cluster_stack";
constexpr Milliseconds kLockTimeout{30'000};

}  // namespace

void check_nodes(const ClusterNodes& wanted) {
  std::string own;
  for (const ClusterNode& node : wanted.nodes) {
    const std::string label = node.name.empty() ? "node " + std::to_string(node.id) : node.name;
    if (node.name.empty() || node.name.find('/') != std::string::npos)
      throw Failure(Ocf::configured, label + " needs a name: set nodelist.node.name in corosync.conf");
    if (node.id > kMaxNodeNumber)
      throw Failure(Ocf::configured,
                    label + " has nodeid " + std::to_string(node.id) +
                        ", and OCFS2's numbers end at 254: set nodelist.node.nodeid in corosync.conf");
    if (node.id == wanted.own) own = node.name;
  }
  if (own.empty()) throw Failure(Ocf::args, "this machine is none of corosync's nodes");
  if (wanted.cluster.empty())
    throw Failure(Ocf::configured, "the cluster has no name: set totem.cluster_name in corosync.conf");
}

void ConfigfsSync::run(const ClusterNodes& wanted) {
  check_nodes(wanted);
  // Before the lock: a resolver may take long, and others start meanwhile.
  std::vector<std::string> addresses;
  for (const ClusterNode& node : wanted.nodes) addresses.push_back(resolve_(node.address));
  // Volumes start side by side when a machine boots: each would take the node that another has half made for
  // one that is out of step.
  const auto guard = host_.lock("sync", kLockTimeout);
  if (!guard) fail("another o2member is filling configfs and does not end");
  prepare_kernel();
  cluster_path_ = options_.configfs + "/" + (options_.cluster.empty() ? wanted.cluster : options_.cluster);
  if (!host_.is_directory(cluster_path_)) {
    const int error = host_.make_directory(cluster_path_);
    if (error != 0)
      fail("cannot make " + cluster_path_ + ": " + errno_text(error) +
           "; the kernel has one cluster at a time, and there is: " +
           joined(clusters_below(host_, options_.configfs)));
  }
  Names names;
  for (const ClusterNode& node : wanted.nodes) names.insert(node.name);
  // First who has left: a number may go from one name to another.
  for (const std::string& name : host_.list_or_empty(cluster_path_ + "/node"))
    if (!names.contains(name) && remove_node(name) != 0)
      host_.log(name + " is no node of corosync's any more; it is kept until no volume is mounted here");
  std::string failed;
  for (size_t i = 0; i < wanted.nodes.size(); ++i) {
    const ClusterNode& node = wanted.nodes[i];
    if (!sync_node(node, addresses[i], node.id == wanted.own)) failed += " " + node.name;
  }
  if (!failed.empty()) fail("not in step with corosync:" + failed);
}

void ConfigfsSync::prepare_kernel() {
  if (!host_.is_directory(options_.configfs)) {
    host_.run(
        {"modprobe", "-a", "ocfs2_nodemanager", "ocfs2_dlm", "ocfs2_stackglue", "ocfs2_stack_o2cb", "ocfs2"});
    if (!host_.is_directory(options_.configfs))
      host_.run({"mount", "-t", "configfs", "none", "/sys/kernel/config"});
    if (!host_.is_directory(options_.configfs))
      throw Failure(Ocf::installed,
                    "no " + options_.configfs + ": can ocfs2_nodemanager be loaded, is configfs mounted?");
  }
  const std::string stack = trimmed(host_.read(kClusterStack).value_or("o2cb"));
  if (stack != "o2cb" && !write_attribute(kClusterStack, "o2cb"))
    fail(std::string(kClusterStack) + " is " + stack + " and cannot be made o2cb");
  if (const std::string mode = heartbeat_mode(host_);
      mode != "user" && !write_attribute(kHeartbeatMode, "user"))
    throw Failure(Ocf::installed, std::string(kHeartbeatMode) + " is " + mode +
                                      " and cannot be changed while there is a cluster: " +
                                      joined(clusters_below(host_, options_.configfs)));
}

bool ConfigfsSync::sync_node(const ClusterNode& node, const std::string& address, bool is_local) {
  if (address.empty()) {
    host_.log(
        node.name + ": " +
        (node.address.empty()
             ? "no address on link " + std::to_string(options_.link)
             : node.address +
                   " has no IPv4 address, and o2net no other: set the parameter link (or --link) to a link of corosync that has one"));
    return false;
  }
  const std::string path = node_path(node.name);
  if (!host_.is_directory(path)) return create_node(node, address, is_local);
  const std::string number = host_.read_trimmed(path + "/num");
  const std::string current =
      host_.read_trimmed(path + "/ipv4_address") + ":" + host_.read_trimmed(path + "/ipv4_port");
  const std::string wanted = address + ":" + std::to_string(options_.port);
  if (number == std::to_string(node.id) && current == wanted)
    return host_.read_trimmed(path + "/local") == (is_local ? "1" : "0") ||
           write_attribute(path + "/local", is_local ? "1" : "0");
  // Made by somebody else, or changed in corosync.
  const int error = remove_node(node.name);
  if (error == 0) return create_node(node, address, is_local);
  host_.log(node.name + " has number " + number + " and address " + current + ", and corosync says " +
            std::to_string(node.id) + " and " + wanted +
            "; it can be changed when no volume is mounted here: " + errno_text(error));
  return false;
}

bool ConfigfsSync::create_node(const ClusterNode& node, const std::string& address, bool is_local) {
  const std::string path = node_path(node.name);
  const int error = host_.make_directory(path);
  if (error != 0) {
    host_.log("cannot make " + path + ": " + errno_text(error));
    return false;
  }
  // The kernel takes a number only with an address, and begins to listen with local.
  if (write_attribute(path + "/ipv4_port", std::to_string(options_.port)) &&
      write_attribute(path + "/ipv4_address", address) &&
      write_attribute(path + "/num", std::to_string(node.id)) &&
      (!is_local || write_attribute(path + "/local", "1")))
    return true;
  host_.remove_directory(path);
  return false;
}

int ConfigfsSync::remove_node(const std::string& name) {
  return regions_of(host_, cluster_path_).empty() ? host_.remove_directory(node_path(name)) : EBUSY;
}

bool ConfigfsSync::write_attribute(const std::string& path, const std::string& value) {
  const int error = host_.write(path, value);
  // Some stores drop what they do not like without a word.
  const bool stored = error == 0 && host_.read_trimmed(path) == value;
  if (!stored) host_.log(path + " does not take " + value + (error == 0 ? "" : ": " + errno_text(error)));
  return stored;
}

}  // namespace o2member
