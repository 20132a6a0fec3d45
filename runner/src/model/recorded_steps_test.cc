// SPDX-License-Identifier: GPL-2.0-or-later
// Judges the steps in testdata/sequences, which were recorded on nodes with unchanged kernels.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "base/fd.h"
#include "base/text/strings.h"
#include "model/cluster_model.h"
#include "model/step_json.h"

namespace o2lab::model {
namespace recorded_steps_test {

const fs::path kRecordings = fs::path(O2LAB_TESTDATA) / "sequences";

/// Returns the first disagreement after `change` has been applied to each step, or an empty string.
std::string judge(const fs::path& file, void (*change)(StepRecord&)) {
  std::optional<ClusterModel> model;
  for (const std::string& line : split_lines(read_file_or_empty(file))) {
    const nlohmann::json json = nlohmann::json::parse(line);
    if (!model) model.emplace(shape_from_json(json));
    StepRecord step = step_from_json(json);
    EXPECT_EQ(step_to_json(step, shape_from_json(json)), json);
    change(step);
    if (const std::vector<Disagreement> found = model->judge(step); !found.empty()) return found.front().text;
  }
  return model ? "" : "no step";
}

TEST(RecordedSteps, AgreeWithTheModel) {
  for (const fs::path& file : std::set<fs::path>(fs::directory_iterator(kRecordings), {}))
    EXPECT_EQ(judge(file, [](StepRecord&) {}), "") << file;
}

TEST(RecordedSteps, DeathThatIsOneHeartbeatLateDisagrees) {
  EXPECT_THAT(judge(kRecordings / "disk-faults.jsonl",
                    [](StepRecord& step) {
                      for (Observation& one : step.observations)
                        if (one.subject.topic == Topic::member && one.value == 0) one.at += 2s;
                    }),
              testing::ContainsRegex("too late: node. declares node. dead"));
}

TEST(RecordedSteps, OtherHeartbeatPeriodDisagrees) {
  EXPECT_THAT(judge(kRecordings / "disk-faults.jsonl",
                    [](StepRecord& step) {
                      if (step.changes.empty()) return;
                      step.heartbeats[{1, 0}].clear();
                      for (Duration at = 0s; at < step.length; at += 1500ms)
                        step.heartbeats[{1, 0}].push_back(at);
                    }),
              testing::HasSubstr("node1 writes its heartbeat in region 0 every 1.50 s"));
}

}  // namespace recorded_steps_test
}  // namespace o2lab::model
