// SPDX-License-Identifier: GPL-2.0-or-later
#include "agent.h"

#include <algorithm>

namespace o2member {

namespace {

constexpr Milliseconds kMinLockWait{5000};  // the time for which a monitor may hold the lock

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
  VolumeDevice volume_dev{.device = parameters_.device, .number = {}};
  if (state && mounted_number == state->number) {
    volume_dev.number = state->number;
  } else if (const auto number = host_.block_device(parameters_.device)) {
    volume_dev.number = format_device_number(*number);
  } else if (state) {
    volume_dev.number = state->number;
  } else if (mounted_number) {
    volume_dev.number = *mounted_number;
  }
  return volume_dev;
}

std::optional<std::string> Agent::mounted_device_number() const {
  const std::string directory = host_.real_path(parameters_.directory);
  std::optional<std::string> number;
  for (const Mount& mount : read_mounts(host_))
    if (mount.point == directory && mount.fstype == "ocfs2") number = mount.device;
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
  if (is_in_stack) fail(parameters_.directory + " is covered by a later mount of " + top->source);
  return std::nullopt;
}

// A mounted device is not read directly, because a hung disk would block the agent.
std::string Agent::known_uuid() const {
  if (const auto state = StateFile::read(host_, parameters_.directory)) return state->uuid;
  // After a manual mount the superblock is in the page cache.
  return read_uuid(host_, parameters_.device,
                   mounted_device_number() ? Host::ReadFrom::cache : Host::ReadFrom::disk);
}

// Also called for a mount made manually or by an earlier start, because this agent must be able to stop it.
void Agent::write_state_file(const std::string& uuid) const {
  const StateFile state{.uuid = uuid, .number = volume_device().number};
  const int error = state.write(host_, parameters_.directory);
  if (error != 0) fail("cannot write below /run/o2member: " + errno_text(error));
  host_.write(StateFile::path(parameters_.directory, ".resource"), resource());
}

Volume Agent::require_volume() const {
  // udev creates its links from the content that it saw when it scanned the disk. If another node has
  // formatted the disk since then, the link may not exist here yet.
  if (!host_.block_device(parameters_.device) && parameters_.device.starts_with("/dev/disk/"))
    host_.run({"udevadm", "trigger", "--settle", "--subsystem-match=block"});
  if (!host_.block_device(parameters_.device))
    throw Failure(Ocf::installed, parameters_.device + " is no block device on this machine");
  // The paths to the disk may recover soon, and Ocf::installed would keep Pacemaker from retrying.
  if (!host_.read_at(parameters_.device, 0, 512, Host::ReadFrom::disk))
    fail(parameters_.device + " cannot be read");
  const auto volume = Volume::read(host_, parameters_.device);
  if (!volume) throw Failure(Ocf::installed, "no OCFS2 volume can be read from " + parameters_.device);
  return *volume;
}

Lock Agent::lock(const std::string& uuid) const {
  const auto remaining = std::chrono::duration_cast<Milliseconds>(wait_deadline() - host_.now());
  auto guard = host_.lock(uuid.empty() ? StateFile::key(parameters_.directory) : uuid,
                          std::max(remaining, kMinLockWait));
  if (!guard) fail("timed out waiting for another o2member process that has locked " + parameters_.directory);
  return guard;
}

std::function<void()> Agent::make_poller(Milliseconds initial_delay, std::function<void()> callback) const {
  return [this, callback = std::move(callback), next_poll = host_.now() + initial_delay]() mutable {
    if (host_.now() < next_poll) return;
    host_.try_or_log(callback);
    next_poll = host_.now() + kPacemakerPollInterval;
  };
}

// The notification after a fencing can be missing. If another client requested the fencing, Pacemaker erases
// the node's resource history and has no stop to report. Without this check the DLM would wait for the dead
// node forever.
void Agent::remove_dead_members(Region& region) const {
  Timestamps disconnected = region.alive_since();
  const auto states = manager_.states_of(region.peers(), disconnected);
  for (const auto& [node, state] : states) {
    if (state != NodeState::down) continue;
    host_.log(node + " is down, but no stop notification has arrived; unlinking it");
    region.remove(node);
  }
  // A fenced node may be online again without the volume, for example in standby.
  std::erase_if(disconnected, [&, names = unconnected_peers(region)](const auto& entry) {
    return !names.contains(entry.first) || states.at(entry.first) != NodeState::online;
  });
  for (const std::string& node : manager_.rebooted_since(disconnected)) {
    host_.log(node + " was fenced, but no stop notification has arrived; unlinking it");
    region.remove(node);
  }
}

// If the notification after a fencing is missing (see remove_dead_members()), a node can reboot while its old
// link still exists, and o2dlm then refuses its join. The caller links the node again together with the other
// starting nodes.
void Agent::unlink_old_incarnations(const ClusterTree& tree) const {
  // This covers all volumes, because o2net accepts a rebooted node only after its last old link is gone. The
  // lock keeps one agent from removing a link that another agent has just recreated.
  const auto guard = lock("former-lives");
  for (const std::string& uuid : regions_of(host_, tree.path())) {
    Region region(host_, tree, uuid);
    Timestamps starting = region.alive_since();
    std::erase_if(starting, [&](const auto& member) {
      const std::string& node = member.first;
      return node == tree.local_node() || !notification_.start.contains(node) ||
             notification_.active.contains(node);
    });
    for (const std::string& node : manager_.rebooted_since(starting))
      host_.try_or_log([&] { region.remove(node); });
  }
}

Ocf Agent::notify() {
  parameters_.check_paths();
  if (notification_.is("pre", "start")) sync();
  const std::string uuid = known_uuid();
  const auto guard = lock(uuid);
  if (uuid.empty()) {
    if (!mounted_device_number()) return Ocf::success;
    fail(parameters_.directory + " is mounted, but the UUID of its volume cannot be determined");
  }
  auto region = region_of(uuid);
  // not started on this node; start will create the region from its own lists
  if (!region) return Ocf::success;
  if (notification_.is("pre", "start")) unlink_old_incarnations(region->tree());
  const Names linked = region->peers();
  change_members(*region, minus(linked, minus(linked, notification_.stopped_nodes())),
                 minus(minus(notification_.members(), linked), {region->tree().local_node()}));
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
  const ClusterTree& tree = region.tree();
  std::vector<std::string> errors;
  const auto try_to = [&](const std::string& node, const std::function<void()>& change) {
    try {
      change();
    } catch (const Failure& failure) {
      errors.push_back(node + ": " + failure.what());
    }
  };
  std::map<std::string, NodeState> unconfirmed;
  for (;; host_.pause(kRetryInterval)) {
    unconfirmed = unconfirmed_nodes(leaving, region.alive_since());
    for (const std::string& node : leaving)
      if (!unconfirmed.contains(node)) try_to(node, [&] { region.remove(node); });
    Names recovering;
    for (const std::string& node : joining)
      try_to(node, [&] {
        if (tree.has(node) && in_recovery(host_, region.uuid(), tree.nodes().at(node)))
          recovering.insert(node);
        else
          region.add(node);
      });
    std::erase_if(leaving, [&](const std::string& node) { return !unconfirmed.contains(node); });
    joining = recovering;
    if ((leaving.empty() && joining.empty()) || host_.now() >= wait_deadline()) break;
  }
  for (const auto& [node, state] : unconfirmed)
    errors.push_back(node + ": " + unconfirmed_reason(node, state) +
                     "; it stays a member, and requests for its locks remain blocked");
  for (const std::string& node : joining)
    errors.push_back(node +
                     ": not linked, because its journal is still being recovered after its last failure");
  if (!errors.empty()) fail(joined(errors, "; "));
}

std::map<std::string, NodeState> Agent::unconfirmed_nodes(const Names& nodes, const Timestamps& since) const {
  auto states = manager_.states_of(nodes, since);
  Names online;
  for (const auto& [node, state] : states)
    if (state == NodeState::online) online.insert(node);
  const Names stopped = manager_.stopped_on(online, resource());
  std::erase_if(states, [&](const auto& entry) {
    return entry.second == NodeState::down || stopped.contains(entry.first);
  });
  return states;
}

}  // namespace o2member
