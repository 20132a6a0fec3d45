// SPDX-License-Identifier: GPL-2.0-or-later
#include "model/cluster_model.h"

#include <fmt/format.h>

#include <span>
#include <utility>

namespace o2lab::model {

namespace {

constexpr size_t kStates = 16;
constexpr size_t kSimulationsToPredict = 24;
/// A step is refused only after this many simulations. Most are accepted after kStates.
constexpr size_t kMaxSimulationsToJudge = 16384;
constexpr size_t kMaxSimulationsToFindStates = 256;

constexpr Duration kUsualLag = 40ms;
constexpr std::array<Duration, 5> kLags{10ms, kUsualLag, 100ms, 200ms, 400ms};

bool is_fence(const Subject& subject) {
  return subject.topic == Topic::fence;
}

bool outlasts_step(const Subject& subject) {
  return subject.is_final_state() || subject.topic == Topic::setting;
}

std::map<Subject, std::vector<int>> values_of(const Tracks& tracks, bool (*is_wanted)(const Subject&)) {
  std::map<Subject, std::vector<int>> out;
  for (const auto& [subject, track] : tracks)
    if (is_wanted(subject)) out[subject] = track.values;
  return out;
}

/// The kernel lists an idle connection as connected, but its quorum delay runs on into the next step.
std::map<Subject, std::vector<int>> state_after_step(const Tracks& tracks) {
  std::map<Subject, std::vector<int>> out = values_of(tracks, outlasts_step);
  for (const auto& [subject, track] : tracks)
    if (subject.topic == Topic::connection && !track.values.empty() && track.values.back() == kIdle &&
        out.contains({Topic::connected_nodes, subject.node}))
      out[subject] = {kIdle};
  return out;
}

bool end_alike(const std::vector<Observation>& one, const std::vector<Observation>& other) {
  return state_after_step(tracks_of(one)) == state_after_step(tracks_of(other));
}

Duration end_of(const std::vector<Change>& changes) {
  return changes.empty() ? 0s : changes.back().latest;
}

/// The simulations follow the real heartbeats, so they cannot notice a wrong period.
std::optional<Disagreement> wrong_heartbeat_period(const StepRecord& step, const O2cbTimeouts& timeouts) {
  constexpr size_t kMinHeartbeats = 8;
  constexpr Duration kPeriod = O2cbTimeouts::heartbeat_period, kTolerance = 150ms;
  for (const auto& [writer, times] : step.heartbeats) {
    const auto [node, region] = writer;
    if (times.size() < kMinHeartbeats || std::ranges::count(step.changes, node, &Change::node) > 0) continue;
    std::vector<Duration> periods;
    for (size_t i = 1; i < times.size(); ++i) periods.push_back(times[i] - times[i - 1]);
    std::ranges::sort(periods);
    if (const Duration median = periods[periods.size() / 2];
        median < kPeriod - kTolerance || median > kPeriod + timeouts.slack(kPeriod) + kTolerance)
      return Disagreement{{Topic::member, node},
                          times.back(),
                          fmt::format("unexpected: node{} writes its heartbeat in region {} every {:.2f} s",
                                      node, region, to_seconds(median))};
  }
  return std::nullopt;
}

}  // namespace

ClusterModel::ClusterModel(const ClusterShape& shape)
    : timeouts_(shape.timeouts),
      // One fence can lead to another.
      settling_time_(shape.timeouts.quorum_decision_latest() + 2 * shape.timeouts.dead_latest() + 10s) {
  while (states_.size() < kStates) states_.emplace_back(shape, ++next_seed_);
}

Outcomes ClusterModel::predict(const std::vector<Change>& changes) const {
  const StepRecord step{changes, 2 * end_of(changes) + settling_time_};
  Outcomes out;
  for (size_t i = 0; i < kSimulationsToPredict; ++i)
    out.add(tracks_of(Simulation(states_[i % states_.size()]).run(step, next_seed_ + i, kUsualLag)),
            step.length);
  return out;
}

std::vector<Disagreement> ClusterModel::judge(const StepRecord& step) {
  if (const std::optional<Disagreement> wrong = wrong_heartbeat_period(step, timeouts_)) return {*wrong};
  const Tracks real = tracks_of(step.observations);
  const auto fences = values_of(real, is_fence), final_state = state_after_step(real);
  // All other decisions depend on who has fenced, so only those simulations may explain them.
  Outcomes with_same_fences, with_other_fences;
  std::vector<Simulation> next_states;
  for (size_t count = 1; count <= kMaxSimulationsToJudge; ++count) {
    if (count > kMaxSimulationsToFindStates && count % 2 == 0) redraw_state(count / 2);
    Simulation simulation = states_[count % states_.size()];
    const Tracks tracks =
        tracks_of(simulation.run(step, ++next_seed_, kLags[(count + count / kStates) % kLags.size()]));
    const bool has_same_fences = values_of(tracks, is_fence) == fences;
    (has_same_fences ? with_same_fences : with_other_fences).add(tracks, step.length);
    if (has_same_fences && next_states.size() < kStates && state_after_step(tracks) == final_state)
      next_states.push_back(std::move(simulation));
    const size_t needed = count < kMaxSimulationsToFindStates ? kStates : 1;
    if (count % kStates == 0 && next_states.size() >= needed &&
        with_same_fences.disagreements_with(real).empty()) {
      judged_steps_.push_back({std::exchange(states_, std::move(next_states)), step});
      // The quorum delay is the longest timer that can run on into later steps.
      auto first = judged_steps_.end();
      for (Duration age = 0s; first != judged_steps_.begin() && age < timeouts_.still_up_latest();)
        age += (--first)->record.length;
      judged_steps_.erase(judged_steps_.begin(), first);
      return {};
    }
  }
  std::vector<Disagreement> out =
      (with_same_fences.empty() ? with_other_fences : with_same_fences).disagreements_with(real);
  if (out.empty())
    out.push_back(
        {{}, step.length, "unexpected: the fences and final states of the nodes contradict each other"});
  return out;
}

/// A race in a recent step can leave state that none of the few kept simulations has, such as a missed
/// sample or the phase of a timer.
void ClusterModel::redraw_state(size_t index) {
  if (judged_steps_.empty()) return;
  const std::span<const JudgedStep> steps =
      std::span(judged_steps_).last(1 + index / kStates % judged_steps_.size());
  const std::vector<Simulation>& origins = steps.front().states_before;
  Simulation simulation = origins[index % origins.size()];
  for (const JudgedStep& step : steps)
    if (!end_alike(simulation.run(step.record, ++next_seed_, kLags[index % kLags.size()]),
                   step.record.observations))
      return;
  states_[index % states_.size()] = std::move(simulation);
}

bool ClusterModel::may_be_negotiating(int node) const {
  return std::ranges::any_of(states_, [&](const Simulation& state) {
    return std::ranges::any_of(state.node(node).regions,
                               [](const RegionState& region) { return region.recipients.any(); });
  });
}

StepRecord ClusterModel::assume(const std::vector<Change>& changes) {
  StepRecord step{changes, end_of(changes) + settling_time_};
  std::vector<Simulation> next_states;
  for (size_t i = 0; i < kStates; ++i) {
    Simulation simulation = states_[i % states_.size()];
    const std::vector<Observation> observations = simulation.run(step, ++next_seed_, kUsualLag);
    if (i == 0) step.observations = observations;
    if (end_alike(observations, step.observations)) next_states.push_back(std::move(simulation));
  }
  states_ = std::move(next_states);
  judged_steps_.clear();
  return step;
}

}  // namespace o2lab::model
