// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/events/case_deaths.h"

#include <algorithm>
#include <set>
#include <span>

#include "fault/fault_table.h"
#include "judge/events/timeline.h"
#include "judge/fence_oracle.h"

namespace o2lab {
namespace {

/// Faults that begin within this time count as one, such as the hang of all disks of a node.
constexpr Duration kSimultaneousFaults = 2s;

bool has_cause(const Event& event, Cause cause) {
  return event.fields.value("cause", "") == name_of(cause);
}

bool is_self_fence(const Event& death) {
  return has_cause(death, Cause::quorum) || has_cause(death, Cause::disk_timeout) ||
         has_cause(death, Cause::own_link) || has_cause(death, Cause::watchdog);
}

/// Returns whether the event has stopped the node in the way of `death`.
bool is_fatal_fault(const Event& event, const Event& death) {
  if (event.is(event_type::kSysrqCrash) || event.is(event_type::kNmi)) return has_cause(death, Cause::panic);
  return (event.is(event_type::kPowerCut) && has_cause(death, Cause::host_power)) ||
         (event.is(event_type::kReboot) && has_cause(death, Cause::guest_reboot)) ||
         (event.is(event_type::kOrderlyShutdown) && has_cause(death, Cause::guest_power_off));
}

bool can_lead_to_fence(const Event& fault, const Event& death) {
  const bool by_manager = has_cause(death, Cause::host_power) || has_cause(death, Cause::poison_pill) ||
                          has_cause(death, Cause::watchdog) || has_cause(death, Cause::guest_reboot);
  if (fault.is(event_type::kNetworkFault))
    return (by_manager || has_cause(death, Cause::quorum)) &&
           std::ranges::any_of(fault.fields.value("links", std::vector<std::set<int>>()),
                               [&](const std::set<int>& ends) { return ends.contains(death.node); });
  if (fault.node != death.node) return false;
  // A file system fences its node by a panic when it cannot write its journal.
  if (has_cause(death, Cause::panic)) return name_of_fault_event(fault) == "disk-fail";
  if (fault.is(event_type::kDiskHang) || fault.is(event_type::kDiskFaultOn) ||
      fault.is(event_type::kFailWritesOn))
    return by_manager || has_cause(death, Cause::disk_timeout);
  return by_manager && (fault.is(event_type::kNodePaused) || fault.is(event_type::kProgramSignalled));
}

struct SuspectedFault {
  TimePoint from;
  std::string label, name;
};

/// Returns the faults that can have led to the death, oldest first. They were still in force, or have
/// followed its announcement.
std::vector<SuspectedFault> suspected_faults(std::span<const Event> life, const Event& death,
                                             const Event* expectation, const std::vector<Span>& spans) {
  std::vector<SuspectedFault> out;
  for (const Event& event : life) {
    if (!can_lead_to_fence(event, death)) continue;
    const auto span = std::ranges::find_if(spans, [&](const Span& one) {
      return one.kind == Span::Kind::fault && one.from == event.at && one.node == event.node;
    });
    if (span != spans.end() && (span->to + kSimultaneousFaults >= death.at ||
                                (expectation != nullptr && span->from >= expectation->at)))
      out.push_back({span->from, span->label, name_of_fault_event(event)});
    if (!event.is(event_type::kProgramSignalled)) continue;
    const std::string prefix = event.fields.value("program", "") + " gets SIG";
    std::erase_if(out, [&](const SuspectedFault& one) { return one.label.starts_with(prefix); });
    if (event.fields.value("signal", "") == "CONT") continue;
    out.push_back({event.at, prefix + event.fields.value("signal", ""), name_of_fault_event(event)});
  }
  return out;
}

/// `life` has the events since the node was powered on.
Incident incident_of_death(std::span<const Event> life, const Event& death, const std::vector<Span>& spans,
                           TimePoint origin) {
  Incident out{.node = death.node,
               .cause = has_cause(death, Cause::host_power) ? "power_fence" : death.fields.value("cause", ""),
               .died_at = death.at - origin,
               .fenced_itself = is_self_fence(death)};
  const Event* expectation = nullptr;
  for (const Event& event : life) {
    if (event.node != death.node) continue;
    if (event.is(event_type::kExpectedDeath) &&
        event.fields.value("cause", "") == death.fields.value("cause", ""))
      expectation = &event;
    if (is_fatal_fault(event, death)) {
      if (event.is(event_type::kPowerCut)) out.cause = "power_cut";
      out.fault = out.fault_name = name_of_fault_event(event);
      out.fault_at = event.at - origin;
      return out;
    }
  }
  std::vector<SuspectedFault> faults = suspected_faults(life, death, expectation, spans);
  // A case announces a death before it injects the fault. Older faults were harmless.
  if (expectation != nullptr && !faults.empty() && faults.back().from >= expectation->at) {
    std::erase_if(faults, [&](const SuspectedFault& fault) { return fault.from < expectation->at; });
    if (faults.front().from - expectation->at < kSimultaneousFaults) faults.resize(1);
  }
  if (!faults.empty() && faults.back().from - faults.front().from > kSimultaneousFaults) {
    out.fault = "several faults that began at different times can have caused the death";
  } else if (!faults.empty()) {
    out.fault = faults.front().label;
    out.fault_name = faults.front().name;
    out.fault_at = faults.front().from - origin;
  } else if (expectation != nullptr) {
    out.fault = "the step with which the case expected the death";
    out.fault_at = expectation->at - origin;
  } else {
    out.fault = "no injected fault that can cause this death was in force";
  }
  if (has_cause(death, Cause::panic) && !faults.empty()) out.fenced_itself = true;
  if (expectation != nullptr && is_self_fence(death) && out.fault_at) {
    // Lab::hang_disk() restarts the window.
    const Duration announced = expectation->at - origin;
    const Duration since =
        has_cause(death, Cause::disk_timeout) ? std::max(announced, *out.fault_at) : announced;
    IncidentPhase& fence = out.phase(FailoverPhase::fence);
    fence.earliest_end = since + Duration(expectation->fields.value("from_ns", int64_t{0}));
    fence.latest_end = since + Duration(expectation->fields.value("to_ns", int64_t{0}));
  }
  return out;
}

}  // namespace

std::vector<const Event*> find_death_events(const std::vector<Event>& events) {
  std::vector<const Event*> out;
  // A power cut and a fence are power-offs too.
  std::set<int> powered_off, cut;
  std::multiset<int> being_fenced;
  for (const Event& event : events) {
    if (event.is(event_type::kPowerOn)) {
      powered_off.erase(event.node);
      cut.erase(event.node);
    }
    if (event.is(event_type::kPowerCut)) cut.insert(event.node);
    if (event.is(event_type::kPowerRequested)) being_fenced.insert(event.node);
    if (event.is(event_type::kPowerRequestCompleted) && being_fenced.contains(event.node))
      being_fenced.erase(being_fenced.find(event.node));
    if (event.is(event_type::kPowerOff) && !being_fenced.contains(event.node)) powered_off.insert(event.node);
    if (event.is(event_type::kNodeDied) && (!powered_off.contains(event.node) || cut.contains(event.node) ||
                                            !has_cause(event, Cause::host_power)))
      out.push_back(&event);
  }
  return out;
}

std::vector<Incident> find_deaths_and_faults(const std::vector<Event>& events, TimePoint origin) {
  const std::vector<const Event*> deaths = find_death_events(events);
  if (deaths.empty()) return {};
  const std::vector<Span> spans = build_time_spans(events, events.front().at, events.back().at);
  std::vector<Incident> out;
  for (const Event* death : deaths) {
    const Event* first = death;
    while (first != events.data() && !(first->node == death->node && first->is(event_type::kPowerOn)))
      --first;
    out.push_back(incident_of_death({first, death}, *death, spans, origin));
  }
  return out;
}

}  // namespace o2lab
