// SPDX-License-Identifier: GPL-2.0-or-later
#include "agent.h"

#include <algorithm>

#include "resident.h"

namespace o2member {

namespace {

constexpr Milliseconds kMinLockWait{5000};  // a monitor action may hold the volume's lock this long

}  // namespace

Agent::Agent(Host& host, ClusterManager& manager, Environment environment, std::function<void()> sync,
             GetMembers get_members)
    : host_(host),
      start_time_(host.now()),
      manager_(manager),
      environment_(std::move(environment)),
      parameters_(Parameters::from(environment_)),
      notification_(Notification::from(environment_)),
      sync_(std::move(sync)),
      get_members_(std::move(get_members)) {}

Ocf Agent::run(const std::string& action) {
  static const std::map<std::string, Ocf (Agent::*)(), std::less<>> kActions = {
      {"start", &Agent::start},    {"stop", &Agent::stop},     {"monitor", &Agent::monitor},
      {"status", &Agent::monitor}, {"notify", &Agent::notify}, {"validate-all", &Agent::validate_all},
  };
  const auto found = kActions.find(action);
  if (found == kActions.end()) {
    host_.log("no such action: " + (action.empty() ? "(none)" : action));
    return Ocf::unimplemented;
  }
  try {
    return (this->*found->second)();
  } catch (const Failure& failure) {
    host_.log_exit_reason(action + ": " + failure.what());
    return failure.code();
  }
}

// The state file takes precedence while its device is mounted, because the device path may have disappeared
// or may point to another device by now.
VolumeDevice Agent::volume_device() const {
  const auto state = StateFile::read(host_, parameters_.directory);
  const auto mounted_number = mounted_device_number();
  VolumeDevice volume_dev{.device_path = parameters_.device, .major_minor = {}};
  if (state && mounted_number == state->major_minor) {
    volume_dev.major_minor = state->major_minor;
  } else if (const auto number = host_.block_device(parameters_.device)) {
    volume_dev.major_minor = format_device_number(*number);
  } else if (state) {
    volume_dev.major_minor = state->major_minor;
  } else if (mounted_number) {
    volume_dev.major_minor = *mounted_number;
  }
  return volume_dev;
}

std::optional<std::string> Agent::mounted_device_number() const {
  const std::string directory = host_.real_path(parameters_.directory);
  std::optional<std::string> number;
  for (const Mount& mount : read_mounts(host_))
    if (mount.point == directory && mount.fstype == "ocfs2") number = mount.major_minor;
  return number;
}

std::optional<Mount> Agent::find_mount(const VolumeDevice& volume_dev) const {
  const std::string directory = host_.real_path(parameters_.directory);
  std::optional<Mount> top;
  bool is_in_stack = false;
  for (const Mount& mount : read_mounts(host_)) {
    if (mount.point != directory) continue;
    is_in_stack = is_in_stack || volume_dev.matches(mount);
    top = mount;
  }
  if (top && volume_dev.matches(*top)) return top;
  if (is_in_stack)
    fail(parameters_.directory + " is hidden by another mount on the same directory, of " + top->source);
  return std::nullopt;
}

// While the volume is mounted, the superblock is not read with direct I/O, because a hung disk would block
// the agent.
std::string Agent::find_volume_uuid() const {
  if (const auto state = StateFile::read(host_, parameters_.directory)) return state->uuid;
  // After a manual mount the superblock is in the page cache.
  return read_uuid(host_, parameters_.device,
                   mounted_device_number() ? Host::ReadFrom::cache : Host::ReadFrom::disk);
}

// The state file is also written if the volume was mounted manually or by an earlier start action, because
// the agent must be able to stop that mount too.
void Agent::write_state_file(const std::string& uuid) const {
  const StateFile state{.uuid = uuid, .major_minor = volume_device().major_minor};
  const int error = state.write(host_, parameters_.directory);
  if (error != 0) fail("cannot write below /run/o2member: " + errno_text(error));
  host_.write(StateFile::path(parameters_.directory, ".resource"), resource_id());
}

Volume Agent::read_volume_or_fail() const {
  // udev creates the symlinks in /dev/disk from what a disk contained when udev scanned it. If another node
  // has formatted the disk since then, the symlink may not exist on this node yet.
  if (!host_.block_device(parameters_.device) && parameters_.device.starts_with("/dev/disk/"))
    host_.run({"udevadm", "trigger", "--settle", "--subsystem-match=block"});
  if (!host_.block_device(parameters_.device))
    throw Failure(Ocf::installed, parameters_.device + " is no block device on this machine");
  // A read error is reported as Ocf::generic, because the paths to the disk may recover soon. Ocf::installed
  // would keep Pacemaker from retrying.
  if (!host_.read_at(parameters_.device, 0, 512, Host::ReadFrom::disk))
    fail(parameters_.device + " cannot be read");
  const auto volume = Volume::read(host_, parameters_.device);
  if (!volume) throw Failure(Ocf::installed, "no OCFS2 volume can be read from " + parameters_.device);
  return *volume;
}

Lock Agent::lock_volume(const std::string& uuid) const {
  const auto remaining = std::chrono::duration_cast<Milliseconds>(deadline_for_waiting() - host_.now());
  auto guard = host_.lock(uuid.empty() ? StateFile::encode_directory(parameters_.directory) : uuid,
                          std::max(remaining, kMinLockWait));
  if (!guard) fail("timed out waiting for another o2member process that has locked " + parameters_.directory);
  return guard;
}

std::optional<Region> Agent::find_region(const std::string& uuid) const {
  auto region = Region::find(host_, parameters_.configfs, uuid, start_time_);
  if (region && region->belongs_to_watch()) return std::nullopt;
  return region;
}

void Agent::handle_lost_members(Region& region) const {
  ensure_resident_runs(host_, parameters_.configfs);
  remove_dead_members(host_, manager_, region);
}

std::function<void()> Agent::make_poller(Milliseconds initial_delay, std::function<void()> callback) const {
  return [this, callback = std::move(callback), next_poll = host_.now() + initial_delay]() mutable {
    if (host_.now() < next_poll) return;
    host_.run_and_log_failure(callback);
    next_poll = host_.now() + kPacemakerPollInterval;
  };
}

// If Pacemaker sends no notification after a fencing (see remove_dead_members()), a node can reboot while its
// old membership link still exists. o2dlm then refuses to let the node join. The caller links the node again
// together with the other starting nodes.
void Agent::unlink_rebooted_nodes(const ConfigfsCluster& tree) const {
  // The old links are removed from all volumes, because o2net accepts a rebooted node only after its last old
  // link is gone. The lock keeps one agent from removing a link that another agent has just recreated.
  const auto guard = lock_volume("former-lives");
  for (const std::string& uuid : list_regions(host_, tree.path())) {
    Region region(host_, tree, uuid);
    Timestamps starting = region.member_link_times();
    std::erase_if(starting, [&](const auto& member) {
      const std::string& node = member.first;
      return node == tree.local_node() || !notification_.starting_nodes.contains(node) ||
             notification_.active_nodes.contains(node);
    });
    for (const std::string& node : manager_.nodes_rebooted_since(starting))
      host_.run_and_log_failure([&] { region.remove(node); });
  }
}

Ocf Agent::notify() {
  parameters_.check_paths();
  if (notification_.matches("pre", "start")) sync_configfs_nodes();
  const std::string uuid = find_volume_uuid();
  const auto guard = lock_volume(uuid);
  if (uuid.empty()) {
    if (!mounted_device_number()) return Ocf::success;
    fail(parameters_.directory + " is mounted, but the UUID of its volume cannot be determined");
  }
  auto region = find_region(uuid);
  // Without a heartbeat region the volume is not started on this node. The start action will create the
  // region from the node lists that Pacemaker passes to it.
  if (!region) return Ocf::success;
  if (notification_.matches("pre", "start")) unlink_rebooted_nodes(region->tree());
  const Names linked = region->peers();
  Names joining =
      set_minus(set_minus(notification_.expected_members(), linked), {region->tree().local_node()});
  // The lists are as old as the transition, so they may name a node that has been fenced and unlinked since.
  // A start must not wait for a query in the usual case, in which each starting node is a corosync member.
  const Names absent = joining.empty() ? Names() : set_minus(joining, get_members_().value_or(joining));
  Names doubtful = set_minus(joining, notification_.starting_nodes);
  doubtful.insert(absent.begin(), absent.end());
  for (const auto& [node, state] : manager_.states_of(doubtful))
    if (state == NodeState::down) joining.erase(node);
  change_members(*region, intersection(linked, notification_.stopped_nodes()), joining);
  return Ocf::success;
}

// Pacemaker sends "post-stop" after each listed stop has completed. That is either a successful stop action,
// or a stop implied by the successful fencing of a lost node. However, the list can also name a lost node
// whose fencing is still pending or impossible. Such a node may return online and clean, with the volume
// still mounted.
//
// A listed node is therefore unlinked only if Pacemaker's status agrees: the node is online and its last
// action was the stop, or it is offline, clean and fenced. The local copy of the status lags behind the
// notification, so this function polls. One unconfirmed node does not delay the changes for the others.
void Agent::change_members(Region& region, Names leaving, Names joining) const {
  const ConfigfsCluster& tree = region.tree();
  std::vector<std::string> errors;
  const auto try_to = [&](const std::string& node, const std::function<void()>& change) {
    try {
      change();
    } catch (const Failure& failure) {
      errors.push_back(node + ": " + failure.what());
    }
  };
  std::map<std::string, NodeState> unconfirmed;
  // The recovery that a joining node waits for may itself be waiting for another dead member.
  const auto while_waiting = make_poller(kMaxCibLag, [&] { handle_lost_members(region); });
  for (;; host_.pause(kRetryInterval), while_waiting()) {
    unconfirmed = nodes_not_confirmed_stopped(leaving, region.member_link_times());
    for (const std::string& node : leaving)
      if (!unconfirmed.contains(node)) try_to(node, [&] { region.remove(node); });
    Names recovering;
    for (const std::string& node : joining)
      try_to(node, [&] {
        if (tree.has(node) && is_recovering_node(host_, region.uuid(), tree.nodes().at(node)))
          recovering.insert(node);
        else
          region.add(node);
      });
    std::erase_if(leaving, [&](const std::string& node) { return !unconfirmed.contains(node); });
    joining = recovering;
    if ((leaving.empty() && joining.empty()) || host_.now() >= deadline_for_waiting()) break;
  }
  for (const auto& [node, state] : unconfirmed)
    errors.push_back(
        node + ": " + may_still_write_reason(node, state) +
        "; the node stays a member of the volume, and requests for the DLM locks that it holds remain blocked");
  for (const std::string& node : joining)
    errors.push_back(
        node +
        ": not added to the volume's members, because its journal is still being recovered after its last failure");
  if (!errors.empty()) fail(joined(errors, "; "));
}

std::map<std::string, NodeState> Agent::nodes_not_confirmed_stopped(const Names& nodes,
                                                                    const Timestamps& linked_at) const {
  auto states = manager_.states_of(nodes, linked_at);
  Names online;
  for (const auto& [node, state] : states)
    if (state == NodeState::online) online.insert(node);
  const Names stopped = manager_.nodes_where_stopped(online, resource_id());
  std::erase_if(states, [&](const auto& entry) {
    return entry.second == NodeState::down || stopped.contains(entry.first);
  });
  return states;
}

}  // namespace o2member
