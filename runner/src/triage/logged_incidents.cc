// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/logged_incidents.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "incident/measure_phases.h"

namespace o2lab {

namespace {

/// The messages about one absence of a node.
struct LoggedAbsence {
  LogEntry evidence;
  bool is_death = false;  ///< fs/dlm also removes a member that unmounts
  bool has_rejoined = false;
  std::optional<Duration> fenced_at = {};
  std::set<std::tuple<FailoverEvent::Kind, int, std::string>> announcements = {};
  /// The volumes whose lock recovery a node has begun again, and those in which the master has ended it.
  std::set<std::string> repeated = {}, recovered = {};
  std::set<std::pair<int, std::string>> masters = {};  ///< observer and volume

  bool has_announced(const FailoverEvent& step) const {
    return announcements.contains({step.kind, step.observer, step.volume});
  }

  /// A node announces a death once for each volume, but may repeat a fence or a lock recovery, and may begin
  /// the recovery after the dead node has returned.
  bool is_continued_by(const FailoverEvent& step) const {
    using Kind = FailoverEvent::Kind;
    // Pacemaker and dlm_controld each request a fence, and the second may come just after the result.
    if (step.kind == Kind::fence_requested)
      return !has_rejoined && step.at - fenced_at.value_or(step.at) < 60s;
    if (has_announced(step))
      return step.kind == Kind::lock_recovery_began && !has_rejoined &&
             !masters.contains({step.observer, step.volume});
    return !has_rejoined || step.kind == Kind::lock_recovery_began || step.kind == Kind::replay_began;
  }
};

}  // namespace

std::vector<LoggedIncident> incidents_in(const ClusterTimeline& timeline,
                                         const std::vector<NodeSummary>& nodes) {
  using Kind = FailoverEvent::Kind;
  std::vector<FailoverEvent> steps;
  std::vector<Incident> incidents;
  std::vector<LoggedAbsence> absences;
  std::map<int, size_t> latest;                              // index by node number
  std::map<std::pair<int, std::string>, size_t> recovering;  // index by observer and volume
  for (const MergedLogEvent& one : timeline.events) {
    if (!one.event.step) continue;
    if (one.event.entry.time.empty() && timeline.base != ClusterTimeline::TimeBase::none) continue;
    FailoverEvent& step = steps.emplace_back(*one.event.step);
    step.observer = nodes[one.node].number.value_or(-1 - static_cast<int>(one.node));
    step.at = std::chrono::round<std::chrono::microseconds>(
        std::chrono::duration<double>(one.seconds - timeline.events[0].seconds));
    if (const auto named = nodes[one.node].peer_numbers.find(step.text);
        !step.peer && named != nodes[one.node].peer_numbers.end())
      step.peer = named->second;
    if (step.kind == Kind::lock_recovery_ended) {
      if (const auto ended = recovering.extract({step.observer, step.volume});
          ended && !one.event.is_end_on_non_master) {
        absences[ended.mapped()].recovered.insert(step.volume);
        absences[ended.mapped()].masters.insert(ended.key());
      }
    }
    if (!step.peer || step.kind == Kind::replay_ended) continue;
    const int peer = *step.peer;
    const bool is_known = latest.contains(peer);
    if (step.kind == Kind::node_up || step.kind == Kind::fence_confirmed) {
      if (!is_known) continue;
    } else if (!is_known || !absences[latest[peer]].is_continued_by(step)) {
      latest[peer] = incidents.size();
      incidents.push_back({.node = peer, .died_at = step.at});
      absences.push_back({one.event.entry});
    }
    LoggedAbsence& absence = absences[latest[peer]];
    if (step.kind == Kind::lock_recovery_began) {
      recovering[{step.observer, step.volume}] = latest[peer];
      if (absence.has_announced(step)) absence.repeated.insert(step.volume);
    }
    absence.announcements.emplace(step.kind, step.observer, step.volume);
    if (step.kind == Kind::fence_confirmed) absence.fenced_at = step.at;
    if (step.kind == Kind::node_up)
      absence.has_rejoined = true;
    else if (step.kind != Kind::member_removed)
      absence.is_death = true;
  }
  measure_phases(incidents, steps);
  std::vector<LoggedIncident> out;
  for (size_t i = 0; i < incidents.size(); ++i) {
    if (!std::ranges::includes(absences[i].recovered, absences[i].repeated))
      incidents[i].phase(FailoverPhase::lock_recovery).end.reset();
    if (absences[i].is_death || incidents[i].phase(FailoverPhase::journal_replay).begin)
      out.push_back({incidents[i], absences[i].evidence});
  }
  return out;
}

}  // namespace o2lab
