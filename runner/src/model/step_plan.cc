// SPDX-License-Identifier: GPL-2.0-or-later
#include "model/step_plan.h"

#include <fmt/format.h>

#include <algorithm>

namespace o2lab::model {

namespace {

/// The model has no TCP retransmissions for frames that are merely late.
constexpr Duration kMaxLinkDelay = 200ms;

std::string action_error(const Action& action, const ClusterShape& shape) {
  const VerbInfo& verb = info_of(action.verb);
  const bool has_symlinks = shape.membership == Membership::symlinks;
  if (verb.mode == (has_symlinks ? VerbInfo::Mode::disk_heartbeat : VerbInfo::Mode::symlinks))
    return fmt::format(
        "{} needs {}", verb.name,
        has_symlinks ? "disk heartbeat: use link and unlink" : "user mode: use start and stop");
  if (action.verb == Verb::delay && action.by > kMaxLinkDelay)
    return fmt::format("delay takes at most --by {}ms: use cut for a longer silence", kMaxLinkDelay / 1ms);
  if (action.verb == Verb::set_threshold && action.by % O2cbTimeouts::heartbeat_period != 0s)
    return "set-threshold counts heartbeats: give --by a multiple of 2s";
  if (action.verb == Verb::use_region && (action.nodes.count() > 1 || action.regions.count() > 1))
    return "use-region takes one node and one volume";
  return "";
}

/// Returns whether `one` could wait for the end of `other`, which the lab would then never reach. `follows`
/// means that `one` starts after `other`.
bool could_block(const Action& one, const Action& other, bool follows) {
  const VerbInfo::Target target = info_of(other.verb).target;
  // The join of a lock domain needs an answer from every member.
  if (one.verb == Verb::use_region) return follows;
  if ((one.nodes & other.nodes).none()) return false;
  // QEMU completes its disk requests before it pauses.
  if (one.verb == Verb::pause)
    return target == VerbInfo::Target::command || other.verb == Verb::disk_hang ||
           other.verb == Verb::disk_delay;
  return one.verb == Verb::stop && follows && (target == VerbInfo::Target::disk || other.verb == Verb::start);
}

}  // namespace

std::vector<Change> plan_step(const Step& step) {
  std::vector<Change> out;
  int id = 0;
  for (const Action& action : step)
    for (const int node :
         elements_of(info_of(action.verb).target == VerbInfo::Target::link ? only(0) : action.nodes)) {
      out.push_back({action, node, ++id, false, action.at, action.at});
      if (const Duration end = action.at + action.length; end > action.at)
        out.push_back({action, node, id, true, end, end});
    }
  std::ranges::stable_sort(out, {}, &Change::earliest);
  return out;
}

std::string step_error(const Step& step, const ClusterShape& shape) {
  for (const Action& one : step) {
    if (std::string error = action_error(one, shape); !error.empty()) return error;
    for (const Action& other : step)
      if (&one != &other && could_block(one, other, std::pair(one.at, &one) > std::pair(other.at, &other)))
        return fmt::format("{} and {} could block each other: put them into separate steps",
                           info_of(one.verb).name, info_of(other.verb).name);
  }
  return "";
}

bool has_fault(const Step& step) {
  return std::ranges::any_of(step, [](const Action& action) {
    return action.length > 0s || action.by > 0s || action.verb == Verb::kill || action.verb == Verb::panic ||
           action.verb == Verb::remove_peer;
  });
}

}  // namespace o2lab::model
