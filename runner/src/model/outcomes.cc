// SPDX-License-Identifier: GPL-2.0-or-later
#include "model/outcomes.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

namespace o2lab::model {

namespace {

/// The host stamps an event when it arrives. Both tolerances are well below one heartbeat period.
constexpr Duration kEarlyTolerance = 400ms, kLateTolerance = 700ms;

std::string due_text(const Outcomes::Range& range) {
  return fmt::format("due after {:.1f} to {:.1f} s", to_seconds(range.earliest), to_seconds(range.latest));
}

std::optional<Disagreement> compare_track(const Subject& subject, const Track& real,
                                          const Outcomes::Alternatives& alternatives) {
  const auto common_length = [&](const auto& alternative) {
    return static_cast<size_t>(std::ranges::mismatch(real.values, alternative.first).in1 -
                               real.values.begin());
  };
  // Of equally close alternatives, this finds the shortest, and so an exact match.
  const auto closest = std::ranges::max_element(alternatives, {}, common_length);
  const auto& [values, ranges] = *closest;
  const auto seen_text = [&](size_t i) {
    return fmt::format("{} after {:.1f} s", describe(subject, real.values[i]), to_seconds(real.times[i]));
  };
  const size_t common = common_length(*closest);
  if (common < real.values.size())
    return Disagreement{
        subject, real.times[common],
        "unexpected: " + seen_text(common) +
            (common < values.size() ? "; expected: " + describe(subject, values[common]) : "")};
  if (common < values.size())
    return Disagreement{
        subject, ranges[common].latest,
        fmt::format("missing: {}, {}", describe(subject, values[common]), due_text(ranges[common]))};
  for (size_t i = 0; i < common && subject.has_deadline(); ++i) {
    const Duration early = ranges[i].earliest - kEarlyTolerance - real.times[i],
                   late = real.times[i] - ranges[i].latest - kLateTolerance;
    if (early > 0s || late > 0s)
      return Disagreement{
          subject, real.times[i],
          fmt::format("too {}: {}, {}", early > 0s ? "early" : "late", seen_text(i), due_text(ranges[i])),
          std::max(early, late)};
  }
  return std::nullopt;
}

}  // namespace

void Outcomes::add(const Tracks& tracks, Duration length) {
  ++simulations_;
  std::set<int> running;
  for (const auto& [subject, track] : tracks) {
    Entry& entry = subjects_[subject];
    ++entry.simulations;
    std::vector<Range>& ranges = entry.alternatives[track.values];
    ranges.resize(track.times.size(), {Duration::max(), Duration::min()});
    for (size_t i = 0; i < ranges.size(); ++i)
      ranges[i] = {std::min(ranges[i].earliest, track.times[i]), std::max(ranges[i].latest, track.times[i])};
    if (subject.is_final_state()) running.insert(subject.node);
    // The end of the simulation can cut off a brief state of a connection that is refused again and again.
    if (subject.has_deadline() && track.times.back() < length - kMinStateLength)
      settled_at_ = std::max(settled_at_, track.times.back());
  }
  survivors_.insert(running);
}

Outcomes::Alternatives Outcomes::alternatives(const Subject& subject) const {
  const auto found = subjects_.find(subject);
  Entry entry = found == subjects_.end() ? Entry() : found->second;
  if (entry.simulations < simulations_ || empty()) entry.alternatives.try_emplace({});
  return entry.alternatives;
}

std::vector<Disagreement> Outcomes::disagreements_with(const Tracks& real) const {
  Tracks all = real;
  for (const auto& [subject, entry] : subjects_) all.try_emplace(subject);
  std::vector<Disagreement> out;
  for (const auto& [subject, track] : all)
    if (std::optional<Disagreement> one = compare_track(subject, track, alternatives(subject)))
      out.push_back(std::move(*one));
  std::ranges::stable_sort(out, {}, [](const Disagreement& one) {
    return std::tuple(one.subject.topic != Topic::fence, one.subject.topic == Topic::log, one.at);
  });
  return out;
}

}  // namespace o2lab::model
