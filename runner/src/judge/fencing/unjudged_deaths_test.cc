// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/unjudged_deaths.h"

#include <gtest/gtest.h>

#include "judge/audits/node_event_audit.h"
#include "judge/fence_order_audit.h"
#include "judge/fencing/fence_audit.h"
#include "judge/results_for_test.h"

namespace o2lab {
namespace unjudged_deaths_test {

using Outcome = AuditResult::Outcome;

struct UnjudgedDeaths : testing::Test {
  std::vector<Event> events;

  void SetUp() override {
    for (const int node : {1, 2}) add(node, "lab", "power_on");
  }
  void add(int node, const char* source, const char* kind, nlohmann::json fields = nlohmann::json::object()) {
    events.push_back(Event{TimePoint(1s * events.size()), node, source, kind, std::move(fields)});
  }
  void power_off(int node) {
    add(node, "lab", "power_off");
    add(node, "lab", "gone");
    add(node, "judge", "death", {{"cause", "host_power"}});
  }
  void kill(int node) {
    add(node, "fault", "power_cut");
    power_off(node);
  }
};

TEST_F(UnjudgedDeaths, PowerOffAtTheEndNeedsNoRecovery) {
  power_off(1);
  power_off(2);
  EXPECT_EQ(audit_writes_after_fence(events, {}, {}).outcome, Outcome::pass);
  EXPECT_EQ(audit_fence_order(events).outcome, Outcome::pass);
}

TEST_F(UnjudgedDeaths, PowerOffSoonAfterARestartIsNoSecondDeath) {
  kill(2);
  add(2, "lab", "power_on");
  power_off(2);
  EXPECT_EQ(deaths_during_case(events).size(), 1U);
}

TEST_F(UnjudgedDeaths, OnlyADeathWithinAFaultSequenceNeedsNoRecovery) {
  kill(2);
  add(0, "case", "step_judged", {{"from_ns", 0}});
  EXPECT_EQ(audit_writes_after_fence(events, {}, {}).outcome, Outcome::pass);
  kill(1);
  EXPECT_EQ(audit_writes_after_fence(events, {}, {}).outcome, Outcome::skip);
}

TEST_F(UnjudgedDeaths, AddAWarningToTheCase) {
  kill(2);
  const CaseResult result =
      recorded("A.a", [&](CaseRecord& record) { record.audit(audit_fence_order(events)); });
  ASSERT_EQ(result.warnings.size(), 1U);
  EXPECT_NE(result.warnings[0].text.find("the death of node2 is not judged"), std::string::npos);
  EXPECT_NE(result.warnings[0].audit, "");
}

TEST_F(UnjudgedDeaths, AuditsOfRecoveriesDoNotPassWithoutTheReplayLine) {
  kill(2);
  EXPECT_EQ(audit_writes_after_fence(events, {}, {}).outcome, Outcome::skip);
  EXPECT_EQ(audit_fence_order(events).outcome, Outcome::skip);
  add(1, "console", "line", {{"text", "ocfs2: Begin replay journal (node 2, slot 1) on device (8,0)"}});
  EXPECT_EQ(audit_writes_after_fence(events, {}, {}).outcome, Outcome::pass);
  EXPECT_EQ(audit_fence_order(events).looked_at.find("not judged"), std::string::npos);
}

DiskRecord write_of_node2(Duration finished) {
  DiskRequest request;
  request.kind = DiskRequest::Kind::write;
  request.at = TimePoint(1500ms);
  request.finished = TimePoint(finished);
  return {{{1, 0}, {}}, {{2, 0}, {request}}};
}

TEST_F(UnjudgedDeaths, NodeThatWroteNothingAfterItsDownEventNeedsNoReplayLine) {
  kill(2);
  EXPECT_EQ(audit_writes_after_fence(events, {{{2, 0}, {}}}, {}).outcome, Outcome::pass);
  EXPECT_EQ(audit_writes_after_fence(events, write_of_node2(2s), {}).outcome, Outcome::skip);
  add(1, "trace", "o2hb_node_event", {{"class", "global"}, {"event", "down"}, {"node", "2"}});
  EXPECT_EQ(audit_writes_after_fence(events, write_of_node2(2s), {}).outcome, Outcome::pass);
  EXPECT_EQ(audit_writes_after_fence(events, write_of_node2(60s), {}).outcome, Outcome::skip);
}

TEST_F(UnjudgedDeaths, PowerFailureOfAllNodesNeedsNoReplayLine) {
  kill(1);
  kill(2);
  for (Event& event : events)
    if (event.kind != "power_on") event.at = TimePoint(2s);
  EXPECT_EQ(audit_writes_after_fence(events, write_of_node2(2s), {}).outcome, Outcome::pass);
  EXPECT_EQ(audit_writes_after_fence(events, write_of_node2(60s), {}).outcome, Outcome::skip);
}

TEST_F(UnjudgedDeaths, SurvivorThatFirstWritesAfterTheDeathNeedsNoReplayLine) {
  kill(2);
  const auto outcome_with_first_write_at = [&](Duration at) {
    DiskRecord record = write_of_node2(2s);
    record[{1, 0}] = record[{2, 0}];
    record[{1, 0}].front().at = TimePoint(at);
    return audit_writes_after_fence(events, record, {}).outcome;
  };
  EXPECT_EQ(outcome_with_first_write_at(30s), Outcome::pass);
  EXPECT_EQ(outcome_with_first_write_at(1s), Outcome::skip);
}

TEST_F(UnjudgedDeaths, DeathCannotBeJudgedWithoutACompleteTrace) {
  EXPECT_EQ(node_events_incomplete_reason(events), "");
  kill(2);
  EXPECT_EQ(node_events_incomplete_reason(events), "a node died, but the kernels traced no node events");
  add(1, "trace", "o2hb_node_event", {{"class", "global"}, {"event", "down"}, {"node", "2"}});
  EXPECT_EQ(node_events_incomplete_reason(events), "");
  add(1, "trace", "line", {{"text", "CPU:0 [LOST 12 EVENTS]"}});
  EXPECT_EQ(node_events_incomplete_reason(events), "node1 is not judged, its trace lost events");
}

}  // namespace unjudged_deaths_test
}  // namespace o2lab
