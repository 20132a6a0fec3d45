// SPDX-License-Identifier: GPL-2.0-or-later
#include "nemesis/step_observer.h"

#include <algorithm>
#include <cstdio>

#include "base/text/strings.h"
#include "nemesis/step_injector.h"

namespace o2lab {

namespace {

using model::Observation;
using model::Topic;

constexpr int kMaxFinalReads = 8;

bool opens_or_closes_connection(const Event& event) {
  return event.is(event_type::kO2netConnectionChanged) &&
         (event.fields.value("event", "") == "up" || event.fields.value("event", "") == "down");
}

int trace_number(const Event& event, const char* key) {
  return parse_number<int>(event.fields.value(key, "")).value_or(0);
}

std::optional<Observation> self_fence_in(const Event& death) {
  for (const auto& [cause, value] :
       {std::pair(Cause::quorum, model::kByQuorum), std::pair(Cause::disk_timeout, model::kByDiskTimeout),
        std::pair(Cause::own_link, model::kByOwnLink)})
    if (death.fields.value("cause", "") == name_of(cause))
      return Observation{{Topic::fence, death.node}, value};
  return std::nullopt;
}

}  // namespace

StepObserver::StepObserver(Lab& lab, const model::ClusterShape& shape)
    : lab_(lab), membership_(shape.membership) {
  for (int volume = 0; volume < shape.regions; ++volume) region_names_.push_back(lab.o2cb().uuid(volume));
}

int StepObserver::region_in(const Event& event) const {
  if (event.fields.value("class", "") == "global") return model::kAnyRegion;
  return static_cast<int>(std::ranges::find(region_names_, event.fields.value("region", "")) -
                          region_names_.begin());
}

std::optional<Observation> StepObserver::observation_in(const Event& event) {
  if (event.is(event_type::kNodeDied)) return self_fence_in(event);
  if (event.is(event_type::kMembershipChange))
    return Observation{{Topic::member, event.node, trace_number(event, "node"), region_in(event)},
                       event.fields.value("event", "") == "up" ? 1 : 0};
  if (event.is(event_type::kO2netConnectionChanged)) {
    const model::Subject subject{Topic::connection, event.node, trace_number(event, "node")};
    const std::string what = event.fields.value("event", "");
    // The kernel repeats the event while the silence lasts.
    if (what == "idle" && idle_connections_.insert(subject).second) return Observation{subject, model::kIdle};
    if (what != "up" && what != "recovered" && what != "down") return std::nullopt;
    idle_connections_.erase(subject);
    return Observation{subject, what == "down" ? model::kClosed : model::kConnected};
  }
  if (int heartbeating = 0, connected = 0;
      event.is(event_type::kQuorumDecisionLine) &&
      std::sscanf(event.fields.value("title", "").c_str(),
                  "not fencing this node, heartbeating: %d, connected: %d", &heartbeating, &connected) == 2)
    return Observation{{Topic::quorum_kept, event.node}, model::quorum_value(connected, heartbeating)};
  if (event.is(event_type::kWriteTimeoutLine) && membership_ == model::Membership::global_heartbeat)
    return Observation{{Topic::write_timeout, event.node}, 1};
  if (event.is(event_type::kConsoleLine))
    if (const std::optional<int> message = model::find_log_message(event.fields.value("text", "")))
      return Observation{{Topic::log, event.node, *message}, 1};
  if (event.is(event_type::kTraceMarker) && event.fields.contains(kResultMarkerKey))
    return Observation{{static_cast<Topic>(trace_number(event, kResultMarkerKey)), event.node, 0,
                        trace_number(event, "volume")},
                       trace_number(event, "status") == 0 ? 1 : 0};
  return std::nullopt;
}

std::vector<Observation> StepObserver::read_final_state(Node& node) try {
  const int self = node.number();
  std::vector<Observation> out{{{Topic::connected_nodes, self}},
                               {{Topic::live_nodes, self}},
                               {{Topic::quorum_regions, self}},
                               {{Topic::failed_regions, self}}};
  std::string files = "o2net/connected_nodes o2hb/livenodes o2hb/quorum_regions o2hb/failed_regions";
  for (int region = 0; region < std::ssize(region_names_); ++region) {
    out.push_back({{Topic::live_nodes, self, 0, region}});
    files += fmt::format(" o2hb/{}/livenodes", region_names_[region]);
  }
  const size_t before = lab_.events().position();
  const std::vector<std::string> lines = split_lines(node.sh(fmt::format(
      "for file in {}; do list=; read -r list </sys/kernel/debug/$file; echo $list .; done; echo sequence_step=end >/sys/kernel/tracing/trace_marker",
      files)));
  for (size_t i = 0; i < out.size(); ++i) {
    const Topic topic = out[i].subject.topic;
    for (const int number : parse_nodes(lines.at(i), lab_.topology()))
      if (topic == Topic::quorum_regions || topic == Topic::failed_regions)
        ++out[i].value;
      else  // There is no node0, so that bit stands for any node that does not exist.
        out[i].value |= 1 << (number <= model::kMaxNodes ? number : 0);
  }
  lab_.wait_event("the trace of " + node.name(), before, 30s, [&](const Event& event) {
    return event.node == self &&
           (event.is(event_type::kNodeDied) ||
            (event.is(event_type::kTraceMarker) && event.fields.contains("sequence_step")));
  });
  return out;
} catch (const Error& error) {
  if (error.kind() != ErrorKind::node_gone) throw;
  return {};
}

bool StepObserver::has_unsettled_connection() {
  std::set<std::pair<int, int>> idle;
  for (const Event& event : lab_.events().since(next_event_, [](const Event& one) {
         return one.is(event_type::kO2netConnectionChanged) || one.is(event_type::kNodeDied);
       })) {
    const std::string what = event.fields.value("event", "");
    if (what == "idle") idle.emplace(event.node, trace_number(event, "node"));
    if (what == "recovered" || what == "down") idle.erase({event.node, trace_number(event, "node")});
    if (event.is(event_type::kNodeDied))
      std::erase_if(idle, [&](const auto& ends) { return ends.first == event.node; });
  }
  // Only disk heartbeat closes the connection to a dead node.
  return std::ranges::any_of(idle, [&](const auto& ends) {
    return lab_.node(ends.first).running() &&
           (membership_ != model::Membership::symlinks || lab_.node(ends.second).running());
  });
}

model::StepRecord StepObserver::finish_step() {
  std::vector<std::vector<Observation>> final_states(model::kMaxNodes + 1);
  std::vector<Event> events;
  // A refused connection comes up for a moment, again and again. The step must not end in that moment.
  for (int attempt = 0; attempt < kMaxFinalReads; ++attempt) {
    const TimePoint quiet_from = Clock::now() - 100ms;
    on_each(lab_.survivors(), [&](Node& node) { final_states.at(node.number()) = read_final_state(node); });
    events = lab_.events().since(next_event_, [](const Event&) { return true; });
    if (std::ranges::none_of(events, [&](const Event& event) {
          return event.at >= quiet_from && opens_or_closes_connection(event);
        }))
      break;
  }
  model::StepRecord step{.length = Clock::now() - step_began_};
  next_event_ += events.size();
  for (const Event& event : events) {
    const Duration at = event.at - step_began_;
    if (event.is(event_type::kHeartbeat))
      step.heartbeats[{event.node, region_in(event)}].push_back(at - trace_number(event, "elapsed_ms") * 1ms);
    else if (const std::optional<Observation> one = observation_in(event))
      step.observations.push_back({one->subject, one->value, at});
  }
  for (const Node* node : lab_.survivors())
    for (const Observation& one : final_states.at(node->number()))
      step.observations.push_back({one.subject, one.value, step.length});
  step_began_ += step.length;
  return step;
}

}  // namespace o2lab
