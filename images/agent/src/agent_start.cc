// SPDX-License-Identifier: GPL-2.0-or-later
// The OCF actions start and validate-all.
#include <algorithm>

#include "agent.h"
#include "sbd.h"

namespace o2member {

namespace {

constexpr Milliseconds kMaxCibLag{10'000};  // how far the local copy of the cluster status may lag

// mount.ocfs2 reports only the errno, either as text or as a number after "Internal logic failure".
std::string mount_remedy(const std::string& output) {
  const auto has = [&](const char* text) { return output.find(text) != std::string::npos; };
  if (has("not connected") || has("error 107."))
    return "; dmesg names the nodes that do not connect: check their firewall with `o2member check`";
  if (has("busy") || has("error 16."))
    return "; if dmesg names a node where the volume is mounted by a second resource, manually, or with disk heartbeat (MIGRATING FROM O2CB in o2member(8)), unmount it there";
  return {};
}

}  // namespace

void Agent::check_requires_attribute() const {
  const std::string requirement = to_lower(manager_.requires_attribute(resource()));
  if (requirement == "nothing" || requirement == "quorum")
    throw Failure(Ocf::configured,
                  "the meta attribute requires=" + requirement +
                      " would allow a mount before a lost node is fenced; use the default, requires=fencing");
}

Ocf Agent::validate_all() {
  parameters_.check(environment_);
  check_requires_attribute();
  if (const std::string mode = heartbeat_mode(host_); mode != "user")
    throw Failure(
        Ocf::installed,
        std::string(kHeartbeatMode) + " is " + mode +
            ", not user: the kernel manages membership itself; `o2member sync` sets the mode before it creates the cluster");
  const ClusterTree tree = ClusterTree::find(host_, parameters_.configfs, parameters_.cluster);
  require_volume().check(parameters_.device, tree.name());
  const std::string pacemaker_name = meta_attribute(environment_, "on_node", tree.local_node());
  if (pacemaker_name != tree.local_node())
    throw Failure(Ocf::installed,
                  "Pacemaker calls this node " + pacemaker_name + ", and " + tree.path() + "/node calls it " +
                      tree.local_node() +
                      ": the names must be the same; set nodelist.node.name in corosync.conf");
  return Ocf::success;
}

Ocf Agent::start() {
  parameters_.check(environment_);
  if (notification_.is_manual_call)
    fail(
        "called by hand, without Pacemaker's list of the nodes that have the volume mounted: use `mount -t o2member`, or `o2member check` to see what is missing");
  sync();
  validate_all();
  const ClusterTree tree = ClusterTree::find(host_, parameters_.configfs, parameters_.cluster);
  Region region(host_, tree, require_volume().uuid, start_time_);
  const auto guard = lock(region.uuid());
  // The notification lists still contain nodes that were fenced in this transition. If such a node were
  // linked, the mount would wait for it.
  Names peers = minus(notification_.members(), {tree.local_node()});
  for (const auto& [node, state] : manager_.states_of(peers))
    if (state == NodeState::down) peers.erase(node);
  const bool mounted = find_mount(volume_device()).has_value();
  const bool in_use = mounted || region.in_use();
  if (!in_use) {
    check_own_slot(host_, tree.local_node());
    // udev points these links at the disk that appeared last, which may be a snapshot.
    if (is_within(parameters_.device, "/dev/disk/by-uuid") ||
        is_within(parameters_.device, "/dev/disk/by-label"))
      check_uuid_is_unique(host_, region.uuid());
    check_no_other_users(tree, peers);
    health(region.uuid()).remove_record();
  }
  if (!mounted) make_mount_point();
  write_state_file(region.uuid());
  // The volume is already in use on this node (mounted manually or on another directory), so no member may be
  // removed.
  if (in_use) {
    change_members(region, {}, minus(peers, region.members()));
    if (!mounted) mount_volume();
    return Ocf::success;
  }
  try {
    region.join(peers);
    mount_volume(make_poller(kMaxCibLag, [&] { remove_failed_starts(region); }));
  } catch (const Failure&) {
    // Report the original failure. If this cleanup fails too, the stop that follows repeats it.
    if (host_.try_or_log([&] { region.leave(); }, "cleanup after the failed start: "))
      StateFile::remove(host_, parameters_.directory);
    throw;
  }
  return Ocf::success;
}

// The mount replays the journal of every node that is not linked, so omitting a node needs the same evidence
// as unlinking it. A node without a slot has no journal to replay, but an unclean node may be taking a slot
// right now.
void Agent::check_no_other_users(const ClusterTree& tree, const Names& peers) const {
  Names others;
  for (const auto& [node, number] : tree.nodes())
    if (node != tree.local_node() && !peers.contains(node)) others.insert(node);
  for (const auto deadline = std::min(wait_deadline(), host_.now() + kMaxCibLag);;
       host_.pause(kRetryInterval)) {
    const auto unconfirmed = unconfirmed_nodes(others, {});
    const auto slots = slot_holders(host_, parameters_.device);
    for (const long number : slots.value_or(std::set<long>{}))
      if (std::ranges::none_of(tree.nodes(), [&](const auto& node) { return node.second == number; }))
        fail(
            "node number " + std::to_string(number) +
            " may have the volume mounted but is not in corosync.conf: unmount there, or add the node and fence it");
    std::string errors;
    for (const auto& [node, state] : unconfirmed)
      if (state == NodeState::unclean || !slots || slots->contains(tree.nodes().at(node)))
        errors +=
            (errors.empty() ? "" : "; ") + node + " may have the volume: " + unconfirmed_reason(node, state);
    if (errors.empty()) return;
    if (host_.now() >= deadline) fail(errors);
  }
}

void Agent::make_mount_point() const {
  for (size_t end = 0; end != std::string::npos;) {
    end = parameters_.directory.find('/', end + 1);
    const std::string path = parameters_.directory.substr(0, end);
    if (host_.is_directory(path)) continue;
    const int error = host_.make_directory(path);
    if (error != 0) throw Failure(Ocf::installed, "cannot create " + path + ": " + errno_text(error));
  }
}

// The mount waits for a connection to each member, and Pacemaker retries all failed starts together. Without
// this step, one node that cannot start would block the mount on all nodes. The node is linked again before
// its next start.
void Agent::remove_failed_starts(Region& region) const {
  for (const std::string& node : manager_.start_failed_on(unconnected_peers(region), resource())) {
    const auto slots = slot_holders(host_, parameters_.device);
    if (!slots || slots->contains(region.tree().nodes().at(node))) continue;
    host_.log("the start on " + node + " has failed; continuing the mount without that node");
    region.remove(node);
  }
}

void Agent::mount_volume(const std::function<void()>& while_waiting) const {
  std::vector<std::string> argv = {"mount", "-t", parameters_.fstype};
  if (!parameters_.options.empty()) argv.insert(argv.end(), {"-o", parameters_.options});
  argv.insert(argv.end(), {parameters_.device, parameters_.directory});
  const CommandResult result = host_.run(argv, while_waiting);
  if (result.status != 0 || !find_mount(volume_device()))
    fail(result.error_text("mount of " + parameters_.device + " on " + parameters_.directory) +
         mount_remedy(result.output));
}

}  // namespace o2member
