// SPDX-License-Identifier: GPL-2.0-or-later
#include "model/step_json.h"

#include <nlohmann/json.hpp>

namespace o2lab::model {

namespace {

Duration time_of(const nlohmann::json& milliseconds) {
  return milliseconds.get<int64_t>() * 1ms;
}

}  // namespace

nlohmann::json step_to_json(const StepRecord& step, const ClusterShape& shape) {
  const O2cbTimeouts& timeouts = shape.timeouts;
  nlohmann::json changes, heartbeats, observations;
  for (const Change& one : step.changes)
    changes.push_back(
        {text_of({one.action}, shape), one.node, one.id, one.ends, one.earliest / 1ms, one.latest / 1ms});
  for (const auto& [writer, times] : step.heartbeats) {
    heartbeats.push_back({writer, nlohmann::json::array()});
    for (const Duration time : times) heartbeats.back()[1].push_back(time / 1ms);
  }
  for (const auto& [subject, value, at] : step.observations)
    observations.push_back({subject.topic, subject.node, subject.peer, subject.region, value, at / 1ms});
  nlohmann::json shape_json = {shape.nodes, shape.regions, shape.membership, shape.has_quorum_fixes,
                               shape.has_membership_series};
  // Recordings of kernels without these fixes have no such entry.
  if (shape.has_write_timeout_fixes) shape_json.push_back(true);
  nlohmann::json out = {{"shape", shape_json},
                        {"timeouts",
                         {timeouts.dead_threshold, timeouts.idle_timeout / 1ms,
                          timeouts.keepalive_delay / 1ms, timeouts.reconnect_delay / 1ms, timeouts.hz}},
                        {"length", step.length / 1ms},
                        {"changes", changes},
                        {"heartbeats", heartbeats},
                        {"observations", observations}};
  if (!shape.numbers.listed().empty()) out["numbers"] = shape.numbers.listed();
  return out;
}

ClusterShape shape_from_json(const nlohmann::json& json) {
  const nlohmann::json &shape = json.at("shape"), &timeouts = json.at("timeouts");
  return {shape[0],
          shape[1],
          shape[2],
          {timeouts[0], time_of(timeouts[1]), time_of(timeouts[2]), time_of(timeouts[3]), timeouts[4]},
          shape[3],
          shape[4],
          shape.size() > 5 && shape[5].get<bool>(),
          NodeNumbers(json.value("numbers", std::vector<int>()))};
}

StepRecord step_from_json(const nlohmann::json& json) {
  const ClusterShape shape = shape_from_json(json);
  StepRecord step{.length = time_of(json.at("length"))};
  for (const nlohmann::json& one : json.at("changes"))
    step.changes.push_back(
        {parse_step(one[0], shape).at(0), one[1], one[2], one[3], time_of(one[4]), time_of(one[5])});
  for (const nlohmann::json& one : json.at("heartbeats"))
    for (const nlohmann::json& time : one[1])
      step.heartbeats[one[0].get<std::pair<int, int>>()].push_back(time_of(time));
  for (const nlohmann::json& one : json.at("observations"))
    step.observations.push_back({{one[0], one[1], one[2], one[3]}, one[4], time_of(one[5])});
  return step;
}

}  // namespace o2lab::model
