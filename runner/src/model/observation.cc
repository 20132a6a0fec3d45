// SPDX-License-Identifier: GPL-2.0-or-later
#include "model/observation.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>

namespace o2lab::model {

namespace {

std::string predicate_of(const Subject& subject, int value) {
  constexpr std::array kCauses{"quorum", "disk_timeout", "own_link"};
  constexpr std::array kConnections{"closed", "working", "idle"};
  switch (subject.topic) {
    case Topic::fence:
      return fmt::format("fences itself by {}", kCauses.at(value));
    case Topic::member:
      return fmt::format("declares node{} {}", subject.peer, value != 0 ? "alive" : "dead");
    case Topic::connection:
      return fmt::format("finds its connection to node{} {}", subject.peer, kConnections.at(value));
    case Topic::quorum_kept:
      return fmt::format("keeps quorum with {} of {} nodes", value / quorum_value(1, 0),
                         value % quorum_value(1, 0));
    case Topic::write_timeout:
      return "reports a heartbeat write timeout";
    case Topic::start:
      return value != 0 ? "completes the start of its heartbeat" : "fails to start its heartbeat";
    case Topic::setting:
      return value != 0 ? "accepts a timeout" : "refuses a timeout";
    case Topic::log:
      return fmt::format("logs \"{}\"", kLogMessages.at(subject.peer).text);
    case Topic::live_nodes:
      return fmt::format("lists the live nodes {}", elements_of(Numbers(value)));
    case Topic::connected_nodes:
      return fmt::format("lists the connected nodes {}", elements_of(Numbers(value)));
    case Topic::quorum_regions:
      return fmt::format("lists {} quorum regions", value);
    case Topic::failed_regions:
      return fmt::format("lists {} failed regions", value);
  }
  return "";
}

Track without_brief_states(const Track& track, Topic topic) {
  Track out;
  int state = track.values.front() == kConnected ? kClosed : kConnected;
  for (size_t i = 0; i < track.values.size(); ++i) {
    if (i + 1 < track.values.size() && track.times[i + 1] - track.times[i] < kMinStateLength) continue;
    if (topic == Topic::connection && std::exchange(state, track.values[i]) == track.values[i]) continue;
    out.values.push_back(track.values[i]);
    out.times.push_back(track.times[i]);
  }
  return out;
}

}  // namespace

std::string describe(const Subject& subject, int value) {
  return fmt::format("node{} {}{}", subject.node, predicate_of(subject, value),
                     subject.region == kAnyRegion ? "" : fmt::format(" in region {}", subject.region));
}

Tracks tracks_of(const std::vector<Observation>& observations) {
  Tracks out;
  for (const Observation& one : observations) {
    Track& track = out[one.subject];
    if (one.subject.topic == Topic::log &&
        track.values.size() >= std::max<size_t>(1, kLogMessages.at(one.subject.peer).compared))
      continue;
    track.values.push_back(one.value);
    track.times.push_back(one.at);
  }
  for (auto& [subject, track] : out)
    if (subject.topic == Topic::connection || subject.topic == Topic::quorum_kept ||
        subject.topic == Topic::write_timeout)
      track = without_brief_states(track, subject.topic);
  std::erase_if(out, [](const auto& entry) { return entry.second.values.empty(); });
  return out;
}

}  // namespace o2lab::model
