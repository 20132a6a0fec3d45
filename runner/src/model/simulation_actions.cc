// SPDX-License-Identifier: GPL-2.0-or-later
// The immediate effect of each action on a simulated cluster.
#include <utility>

#include "model/simulation.h"

namespace o2lab::model {

void Simulation::apply(const Change& change) {
  SimulatedNode& node = nodes_[change.node];
  const VerbInfo::Target target = info_of(change.action.verb).target;
  if (target == VerbInfo::Target::disk || target == VerbInfo::Target::link) {
    if (change.ends)
      std::erase_if(faults_, [&](const ActiveFault& fault) { return fault.change.id == change.id; });
    else
      faults_.push_back({change, now_});
    for (int region = 0; region < shape_.regions; ++region) schedule_io(node, region);
  } else if (node.is_on()) {
    apply_to_running_node(node, change);
  } else if (change.action.verb == Verb::power_on) {
    power_on(node);
  }
  schedule_retransmissions();
}

void Simulation::apply_to_running_node(SimulatedNode& node, const Change& change) {
  const Action& action = change.action;
  switch (action.verb) {
    case Verb::kill:
    case Verb::panic:
      return power_off(node);
    case Verb::pause:
      // The clock of a paused guest stops too.
      if (const std::optional<Duration> since = std::exchange(node.paused_since, {})) {
        node.timers.move_all([&](Duration at) { return at + now_ - *since; });
        for (int peer = 1; peer <= shape_.nodes; ++peer) end_silence(node.number, peer, *since);
        for (int region = 0; region < shape_.regions; ++region) {
          node.regions[region].heartbeat_began += now_ - *since;
          align_heartbeat(node, region);
        }
      }
      if (!change.ends) node.paused_since = now_;
      return;
    case Verb::clock_drift: {
      const int before = std::exchange(node.drift_percent, change.ends ? 0 : action.percent);
      return node.timers.move_all(
          [&](Duration at) { return now_ + (at - now_) * (100 + before) / (100 + node.drift_percent); });
    }
    case Verb::remove_peer:
      if (node.count_regions(&RegionState::exists) == 0) node.configured &= ~action.peers | only(node.number);
      return;
    case Verb::add_peer:
      node.configured |= action.peers;
      return;
    case Verb::set_threshold:
    case Verb::set_idle_timeout:
    case Verb::set_keepalive_delay:
      return change_setting(node, action);
    default:
      for (const int region : elements_of(action.regions))
        if (node.is_on()) apply_to_region(node, region, change);
  }
}

void Simulation::apply_to_region(SimulatedNode& node, int region, const Change& change) {
  const Verb verb = change.action.verb;
  RegionState& state = node.regions[region];
  if (verb == Verb::start && !state.exists) start_region(node, region);
  if (verb == Verb::stop && state.exists) stop_region(node, region, true);
  // A heartbeat measures its own duration on the wall clock, and does not sleep if that has jumped.
  if (verb == Verb::clock) state.heartbeat_began -= change.ends ? 1h : change.action.by;
  if (verb == Verb::use_region) state.is_in_use = !change.ends && state.live[node.number];
  if (verb != Verb::link && verb != Verb::unlink) return;
  for (const int peer : elements_of(change.action.peers)) {
    // The other nodes may recover this one from now on.
    if (verb == Verb::unlink && peer == node.number && state.is_in_use) return fence(node, kByOwnLink);
    set_member(node, region, peer, verb == Verb::link);
  }
}

/// The threshold is fixed while a region exists, and the network timeouts while a socket does.
void Simulation::change_setting(SimulatedNode& node, const Action& action) {
  const O2cbTimeouts before = node.timeouts;
  const Settings settings = node.settings();
  bool is_fixed = std::ranges::any_of(node.peers, [](const PeerState& peer) { return peer.socket != 0; });
  if (action.verb == Verb::set_idle_timeout) {
    node.timeouts.idle_timeout = shape_.timeouts.idle_timeout + action.by;
  } else if (action.verb == Verb::set_keepalive_delay) {
    node.timeouts.keepalive_delay = shape_.timeouts.keepalive_delay + action.by;
  } else {
    node.timeouts.dead_threshold =
        shape_.timeouts.dead_threshold + static_cast<unsigned>(action.by / O2cbTimeouts::heartbeat_period);
    is_fixed = node.count_regions(&RegionState::exists) > 0;
  }
  const bool is_accepted = node.settings() == settings ||
                           (!is_fixed && node.timeouts.keepalive_delay < node.timeouts.idle_timeout);
  if (!is_accepted) node.timeouts = before;
  observe({Topic::setting, node.number}, is_accepted ? 1 : 0);
}

void Simulation::power_on(SimulatedNode& node) {
  node = {.number = node.number,
          .boot = ++last_unique_number_,
          .timeouts = shape_.timeouts,
          .configured = shape_.all_nodes(),
          .quorum = {.connected = only(node.number)}};
  std::erase_if(faults_, [&](const ActiveFault& fault) { return fault.change.node == node.number; });
}

void Simulation::power_off(SimulatedNode& node) {
  SimulatedNode off{.number = node.number};
  // A delayed write can still reach the disk.
  for (int region = 0; region < shape_.regions; ++region)
    if (node.regions[region].is_writing && random_.one_in(2)) {
      off.regions[region].slots = node.regions[region].slots;
      off.timers.set(Timer::heartbeat_io, region, node.timers.expiry(Timer::heartbeat_io, region));
    }
  node = off;
  // The last trace events of a node die with it.
  const Duration lost_from = now_ - step_began_ - up_to(2 * lag_);
  std::erase_if(observations_, [&](const Observation& one) {
    return one.subject.node == node.number && one.at >= lost_from && one.subject.topic != Topic::setting &&
           random_.percent(70);
  });
}

void Simulation::fence(SimulatedNode& node, FenceCause cause) {
  power_off(node);
  log(node, LogMessage::all_regions_stopped);
  observe({Topic::fence, node.number}, cause);
}

}  // namespace o2lab::model
