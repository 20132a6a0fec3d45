// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/case_bounds.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <set>

#include "base/text/strings.h"
#include "caseapi/case_spec.h"
#include "cluster/topology.h"
#include "judge/fence_oracle.h"
#include "judge/fencing/fence_interval.h"
#include "judge/older_results.h"
#include "report/events/event_display.h"
#include "report/text/text.h"

namespace o2lab {
namespace {

/// Finds the death that belongs to the window, and its measurement. The windows before it are in `earlier`.
/// Corrects the start of the window, because Lab::hang_disk() restarts it and no event records that.
void add_death_to_window(DeathWindow& window, const std::vector<DeathWindow>& earlier,
                         const CaseResult& result, const std::vector<Event>& events) {
  const auto death = std::ranges::find_if(events, [&](const Event& e) {
    return e.is(event_type::kNodeDied) && e.at >= window.since &&
           std::ranges::count(window.nodes, e.node) > 0 &&
           std::ranges::none_of(earlier, [&](const DeathWindow& other) {
             return other.node == e.node && other.died_at == e.at;
           });
  });
  if (death == events.end()) return;
  window.node = death->node;
  window.died_at = death->at;
  for (const Interval& interval : result.intervals) {
    if (interval.name != fence_interval_name(window.node, window.cause) || !interval.measured ||
        interval.upper != window.latest || std::ranges::count(earlier, &interval, &DeathWindow::interval) > 0)
      continue;
    window.since = death->at - *interval.measured;
    window.interval = &interval;
    return;
  }
  const auto hang = std::ranges::find_if(events, [&](const Event& e) {
    return e.is(event_type::kDiskHang) && e.node == window.node && e.at >= window.since && e.at < death->at;
  });
  if (hang != events.end() && window.cause == name_of(Cause::disk_timeout)) window.since = hang->at;
}

/// The findings decide which windows were missed, so that the report never contradicts the verdict.
void mark_missed_window(std::vector<DeathWindow>& windows, const Finding& finding) {
  if (!finding.at || finding.nodes.empty()) return;
  for (auto window = windows.rbegin(); window != windows.rend(); ++window) {
    if (std::ranges::count(window->nodes, finding.nodes.front()) == 0) continue;
    if (finding.kind == FindingKind::death && window->died_at == finding.at) {
      window->missed = window->died_early() || *finding.at > window->since + window->latest;
      return;
    }
    if (finding.kind == FindingKind::missing_death && finding.expected == window->cause &&
        window->since <= *finding.at && window->interval == nullptr) {
      window->since = *finding.at - window->latest;
      window->died_at.reset();  // the lab powered the node off at the end of the case
      window->missed = true;
      return;
    }
  }
}

std::string tenths_of_seconds(Duration time) {
  return fmt::format("{:g} s", std::round(to_seconds(time) * 10) / 10);
}

std::string bound_set_by_case(const CaseResult& result) {
  const RegisteredCase* known = find_case(result.full_name());
  return fmt::format("The case sets this bound{}.{}", known == nullptr ? "" : ", in " + known->spec.file,
                     result.cluster ? " The cluster ran " + result.cluster->setup() + "." : "");
}

/// Splits the bound of a self-fence of o2cb into the kernel's timeouts and the margin of the case. Returns an
/// empty string if the bound is not based on these timeouts.
std::string self_fence_basis(const DeathWindow& window, const ClusterSettings& cluster) {
  const bool by_quorum = window.cause == name_of(Cause::quorum);
  if (!cluster.other_stack.empty() || (!by_quorum && window.cause != name_of(Cause::disk_timeout))) return "";
  Topology topology;
  topology.hz = window.hz;
  topology.dead_threshold = cluster.dead_threshold;
  topology.idle_timeout = cluster.idle_timeout;
  topology.keepalive_delay = cluster.keepalive_delay;
  const Duration nominal =
      by_quorum ? topology.idle_timeout + topology.still_up_delay() : topology.write_timeout();
  const std::string timeouts =
      by_quorum ? fmt::format("{} o2net idle timeout + {} quorum delay (dead threshold {} + 2 heartbeats)",
                              tenths_of_seconds(topology.idle_timeout),
                              tenths_of_seconds(topology.still_up_delay()), topology.dead_threshold)
                : fmt::format("{} heartbeat write timeout (dead threshold {} − 1 heartbeats)",
                              tenths_of_seconds(nominal), topology.dead_threshold);
  if (window.died_early()) {
    const Duration earliest = by_quorum ? topology.quorum_decision_earliest() : nominal;
    if (window.earliest > earliest) return "";
    return fmt::format("{} = {}{} − {} margin of the case.", tenths_of_seconds(window.earliest), timeouts,
                       by_quorum ? " − " + tenths_of_seconds(nominal - earliest) + " keepalive delay" : "",
                       tenths_of_seconds(earliest - window.earliest));
  }
  const Duration latest = by_quorum ? topology.quorum_decision_latest() : topology.write_timeout_latest();
  if (window.latest < latest) return "";
  return fmt::format("{} = {} + {} kernel timer slack + {} margin of the case.",
                     tenths_of_seconds(window.latest), timeouts, tenths_of_seconds(latest - nominal),
                     tenths_of_seconds(window.latest - latest));
}

MissedBound missed_death_bound(const DeathWindow& window, const CaseResult& result,
                               const TimeOrigin& origin) {
  const TimePoint bound = window.missed_bound();
  const std::string outcome =
      !window.died_at       ? "it did not die"
      : window.died_early() ? fmt::format("it died {} too early", tenths_of_seconds(bound - *window.died_at))
                            : fmt::format("it died {} too late", tenths_of_seconds(*window.died_at - bound));
  const std::string basis = result.cluster ? self_fence_basis(window, *result.cluster) : "";
  return {fmt::format("node{} had to die {} {}; {}.", window.node, window.died_early() ? "after" : "before",
                      origin.text(bound), outcome),
          basis.empty() ? bound_set_by_case(result) : basis};
}

}  // namespace

std::vector<Finding> findings_with_dated_deaths(const CaseResult& result, const std::vector<Event>& events) {
  std::vector<Finding> out = findings_of(result, events);
  for (Finding& finding : out) {
    if (finding.kind != FindingKind::check) continue;
    // The case ends at the first wrong death, so that is the last death of the node by this cause.
    const auto death = std::find_if(events.rbegin(), events.rend(), [&](const Event& e) {
      return e.is(event_type::kNodeDied) && finding.text.starts_with(fmt::format("node {} died ", e.node)) &&
             contains(finding.text, " by " + e.fields.value("cause", "?"));
    });
    if (death == events.rend()) continue;
    finding.kind = FindingKind::death;
    finding.nodes = {death->node};
    finding.at = death->at;
  }
  return out;
}

std::vector<DeathWindow> death_windows(const CaseResult& result, const std::vector<Event>& events) {
  std::vector<DeathWindow> out;
  for (const Event& e : events) {
    if (!e.is(event_type::kExpectedDeath)) continue;
    // If any one of several nodes may die, each of them has an event.
    const std::vector<int> nodes = e.fields.value("one_of", std::vector<int>{e.node});
    if (nodes.empty() || nodes.front() != e.node) continue;
    DeathWindow window{.nodes = nodes,
                       .cause = e.fields.value("cause", ""),
                       .since = e.at,
                       .earliest = Duration(e.fields.value("from_ns", int64_t{0})),
                       .latest = Duration(e.fields.value("to_ns", int64_t{0})),
                       .node = e.node};
    window.hz = e.fields.value("hz", Topology().hz);
    add_death_to_window(window, out, result, events);
    out.push_back(std::move(window));
  }
  if (!out.empty())
    for (const Finding& finding : findings_with_dated_deaths(result, events))
      mark_missed_window(out, finding);
  return out;
}

std::string TimeOrigin::text(TimePoint time, int digits) const {
  const double seconds = to_seconds(time - at);
  return fmt::format("{:+.{}f} s", std::abs(seconds) < std::pow(10, -digits) / 2 ? 0.0 : seconds, digits);
}

TimeOrigin time_origin(const CaseResult& result, const std::vector<Event>& events) {
  const std::vector<DeathWindow> windows = death_windows(result, events);
  if (windows.empty()) return {result.started, "the start of the case"};
  const auto missed = std::ranges::find(windows, true, &DeathWindow::missed);
  const DeathWindow& window = missed == windows.end() ? windows.front() : *missed;
  const bool begins_with_fault = std::ranges::any_of(events, [&](const Event& e) {
    return std::chrono::abs(e.at - window.since) < 500ms && timeline_symbol_of(e) == TimelineSymbol::fault;
  });
  return {window.since, begins_with_fault
                            ? fmt::format("the fault after which node{} has to die", window.node)
                            : fmt::format("the start of the wait for node{} to die", window.node)};
}

std::string interval_error(const Interval& interval) {
  if (interval.ok) return "";
  if (!interval.measured) return "never seen";
  if (interval.lower && *interval.measured < *interval.lower)
    return "too early by " + human(*interval.lower - *interval.measured);
  return "too late by " + human(*interval.measured - interval.upper.value_or(*interval.measured));
}

std::vector<MissedBound> missed_bounds(const CaseResult& result, const std::vector<Event>& events) {
  const TimeOrigin origin = time_origin(result, events);
  std::vector<MissedBound> out;
  std::set<const Interval*> described;
  for (const DeathWindow& window : death_windows(result, events))
    if (window.missed) {
      out.push_back(missed_death_bound(window, result, origin));
      described.insert(window.interval);
    }
  for (const Interval& interval : result.intervals)
    if (!interval.ok && !described.contains(&interval))
      out.push_back({fmt::format("{}: allowed {}; {}.", interval.name, interval_bounds_text(interval),
                                 interval_error(interval)),
                     bound_set_by_case(result)});
  return out;
}

}  // namespace o2lab
