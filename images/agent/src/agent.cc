// SPDX-License-Identifier: GPL-2.0-or-later
#include "agent.h"

#include <algorithm>

namespace o2member {

namespace {

constexpr Milliseconds kMinLockWait{5000};  // for which a monitor has the lock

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

// What start has noted comes first while it is mounted: the device's name may be gone, or lead to another
// device by now.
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

// Not from the device while it is mounted: one that hangs would hang whoever looks.
std::string Agent::known_uuid() const {
  if (const auto state = StateFile::read(host_, parameters_.directory)) return state->uuid;
  // Mounted by hand: the kernel has read it.
  return read_uuid(host_, parameters_.device,
                   mounted_device_number() ? Host::ReadFrom::cache : Host::ReadFrom::disk);
}

// A mount that another start, or somebody by hand, has made is stopped by this agent all the same.
void Agent::write_state_file(const std::string& uuid) const {
  const StateFile state{.uuid = uuid, .number = volume_device().number};
  const int error = state.write(host_, parameters_.directory);
  if (error != 0) fail("cannot write below /run/o2member: " + errno_text(error));
  host_.write(StateFile::path(parameters_.directory, ".resource"), resource());
}

Volume Agent::require_volume() const {
  // udev names a disk by what was on it when it looked: one that another node has made a volume of may have
  // no such name here yet.
  if (!host_.block_device(parameters_.device) && parameters_.device.starts_with("/dev/disk/"))
    host_.run({"udevadm", "trigger", "--settle", "--subsystem-match=block"});
  if (!host_.block_device(parameters_.device))
    throw Failure(Ocf::installed, parameters_.device + " is no block device on this machine");
  // Its paths may be back in a moment; code 5 would keep Pacemaker from trying again.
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
  if (!guard) fail("another o2member is at work on " + parameters_.directory + " and does not end");
  return guard;
}

std::function<void()> Agent::make_poller(Milliseconds initial_delay, std::function<void()> callback) const {
  return [this, callback = std::move(callback), next_poll = host_.now() + initial_delay]() mutable {
    if (host_.now() < next_poll) return;
    host_.try_or_log(callback);
    next_poll = host_.now() + kPacemakerPollInterval;
  };
}

// A notification after fencing can be missed: Pacemaker forgets what ran on a node that was fenced by
// somebody else's request, and then has nothing to notify of. Such a node would be waited for by the locks
// for ever.
void Agent::remove_dead_members(Region& region) const {
  Timestamps disconnected = region.alive_since();
  const auto states = manager_.states_of(region.peers(), disconnected);
  for (const auto& [node, state] : states) {
    if (state != NodeState::down) continue;
    host_.log(node + " is down and nobody has said so");
    region.remove(node);
  }
  // It may be back by now, in standby or not asked to mount.
  std::erase_if(disconnected, [&, names = unconnected_peers(region)](const auto& entry) {
    return !names.contains(entry.first) || states.at(entry.first) != NodeState::online;
  });
  for (const std::string& node : manager_.rebooted_since(disconnected)) {
    host_.log(node + " was fenced and nobody has said so");
    region.remove(node);
  }
}

// For the same reason as in remove_dead() a node may be back before its old link is gone, and o2dlm does not
// let it in as long as that is there. The link is made anew with those of the others that start.
void Agent::unlink_old_incarnations(const ClusterTree& tree) const {
  // Of all volumes, as o2net takes a rebooted node only after its last old link is gone; and one agent at a
  // time, or this one might remove what another has just linked anew.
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
    fail(parameters_.directory + " is mounted, and nothing tells the UUID of its volume");
  }
  auto region = region_of(uuid);
  if (!region) return Ocf::success;  // not started here: start makes the region with what it is told then
  if (notification_.is("pre", "start")) unlink_old_incarnations(region->tree());
  const Names linked = region->peers();
  change_members(*region, minus(linked, minus(linked, notification_.stopped_nodes())),
                 minus(minus(notification_.members(), linked), {region->tree().local_node()}));
  return Ocf::success;
}

// Why a link may go here. Pacemaker orders what "post-stop" tells of after the end of each stop that it
// names: a stop that ran and succeeded, or, for a node that was lost, a stop that is implied by fencing and
// ordered after its success. But the list also names nodes that are lost and that nobody can fence, as one in
// it may be notified while the other is still waited for; and such a node may come back meanwhile, online,
// clean and with the volume mounted. So the word counts only together with what Pacemaker holds of the node
// itself: in good order, and the last that ran there was the stop; or offline, clean and fenced. That reaches
// this node's copy of the cluster's state a moment after the notification. Until then no node keeps another
// back.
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
                     ": its link stays, and what waits for its locks goes on waiting");
  for (const std::string& node : joining)
    errors.push_back(node + ": its journal is still being recovered from its last death: not linked");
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
