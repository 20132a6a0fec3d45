// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/case_summary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "report/events/case_events.h"
#include "report/example_run_for_test.h"
#include "report/html/svg.h"

namespace o2lab {
namespace story_test {

using testing::HasSubstr;

std::vector<Event> events_of(size_t number) {
  return split_events_by_case(example_run(), example_events())[number].read();
}

TEST(CaseSummary, FirstProblemIsTheEarliestFinding) {
  const CaseResult fence = example_run().cases[2];
  const auto wrong = first_problem(fence, events_of(2));
  ASSERT_TRUE(wrong);
  EXPECT_EQ(wrong->text, "node1: WARNING: inconsistent lock state");
  EXPECT_EQ(wrong->at, fence.kernel_reports[0].at);
}

TEST(CaseSummary, ExpectedReportsAreNoProblem) {
  CaseResult fence = example_run().cases[2];
  fence.messages = {{"node2: no fence seen (while: waiting for node2 to fence)", "", 0}};
  std::vector<Event> events = events_of(2);
  events.push_back(Event{fence.started + 3s, 0, "case", "step", {{"text", "waiting for node2 to fence"}}});
  const auto wrong = first_problem(fence, events);
  ASSERT_TRUE(wrong);
  EXPECT_THAT(wrong->text, HasSubstr("no fence seen"));
  EXPECT_EQ(wrong->at, fence.started + 3s) << "start of the step in which it was noticed";
}

TEST(CaseSummary, FindsUnexpectedDeath) {
  CaseResult c = example_run().cases[2];
  c.kernel_reports.clear();
  c.messages = {{"node 3 died unexpectedly, by quorum: ocfs2 fences this node by restarting", "", 0}};
  const auto wrong =
      first_problem(c, {Event{c.started + 9s, 3, "judge", "death", {{"cause", "quorum"}}},
                        Event{c.started + 5s, 2, "judge", "death", {{"cause", "disk_timeout"}}}});
  ASSERT_TRUE(wrong);
  EXPECT_EQ(wrong->at, c.started + 9s);
  EXPECT_EQ(wrong->text, "node3 dies: quorum");
  const auto why = first_problem(
      c, {Event{c.started + 8s, 3, "console", "quorum_decision", {{"title", "fencing this node because x"}}},
          Event{c.started + 9s, 3, "judge", "death", {{"cause", "quorum"}}}});
  EXPECT_EQ(why->text, "node3 quorum: fencing this node because x");
}

TEST(CaseSummary, FindsMissingDeath) {
  CaseResult c = example_run().cases[2];
  c.kernel_reports.clear();
  c.messages = {{"waited 23.43 s for the end of node2 by disk_timeout; last seen: it still runs", "", 0}};
  const auto wrong = first_problem(
      c, {Event{c.started + 2s,
                2,
                "judge",
                "expected_death",
                {{"cause", "disk_timeout"}, {"from_ns", 4'000'000'000}, {"to_ns", 6'500'000'000}}}});
  ASSERT_TRUE(wrong);
  EXPECT_EQ(wrong->at, c.started + 8500ms);
  EXPECT_EQ(wrong->text, "node2 should have died by disk_timeout by now, but it is still running");
}

TEST(CaseSummary, IgnoresAnExpectedDeathWithinItsWindow) {
  CaseResult c = example_run().cases[2];
  c.kernel_reports.clear();
  const std::vector<Event> events = {
      Event{c.started + 2s,
            2,
            "judge",
            "expected_death",
            {{"cause", "disk_timeout"}, {"from_ns", 0}, {"to_ns", 6'500'000'000}}},
      Event{c.started + 8s, 2, "judge", "death", {{"cause", "disk_timeout"}}}};
  EXPECT_EQ(first_problem(c, events)->at, c.ended) << "only the message remains";
}

TEST(CaseSummary, FindingWithoutAStepIsDatedToItsTimeout) {
  CaseResult c = example_run().cases[2];
  c.kernel_reports.clear();
  c.messages = {{"node1: `x`: exit 3", "", 0}};
  const std::vector<Event> events = {
      Event{c.started + 5s, 3, "fault", "power_cut"}, Event{c.started + 5s, 3, "lab", "power_off"},
      Event{c.started + 9s, 1, "lab", "power_off"}, Event{c.started + 10s, 2, "lab", "power_off"}};
  EXPECT_EQ(first_problem(c, events)->at, c.started + 9s);
}

TEST(CaseSummary, FailedCheckComesBeforeTheCleanUp) {
  CaseResult c = example_run().cases[2];
  c.messages = {{.text = "no line", .kind = FindingKind::check, .at = c.started + 16s}};
  const std::vector<Event> events = {
      Event{c.started + 2s, 0, "fault", "network_fault", {{"text", "cut"}}},
      Event{c.started + 15s, 0, "case", "state_kept", {{"seconds", 6.0}}},
      Event{c.started + 15s, 0, "fault", "network_fault_over", {{"text", "cut"}}}};
  const std::vector<KeyEvent> keys = key_events(c, events);
  ASSERT_EQ(keys.size(), 2U);
  EXPECT_EQ(keys[0].text, "cut");
  EXPECT_EQ(keys[1].at, c.started + 9s);
}

TEST(CaseSummary, ShowsAuditFindings) {
  CaseResult c = example_run().cases[2];
  c.kernel_reports.clear();
  c.messages = {{"no_write_after_fence: node 2 wrote 4096 bytes 3.2 s after it", "", 0}};
  const Event audit{
      c.started + 7s,
      0,
      "judge",
      "audit",
      {{"name", "no_write_after_fence"}, {"findings", {"node 2 wrote 4096 bytes 3.2 s after it"}}}};
  EXPECT_EQ(first_problem(c, {audit})->text, "audit: node 2 wrote 4096 bytes 3.2 s after it");
  EXPECT_EQ(timeline_symbol_of(audit), TimelineSymbol::bad);
  EXPECT_EQ(timeline_symbol_of(Event{{}, 0, "judge", "audit", {{"findings", nlohmann::json::array()}}}),
            TimelineSymbol::hidden);
}

TEST(CaseSummary, DatesAuditFindingsToTheirStart) {
  CaseResult c = example_run().cases[2];
  c.kernel_reports.clear();
  c.messages = {{"audit views: waited 70 s for the views to agree", "", 0},
                {"audit writes: a late one", "", 0}};
  c.audits = {{"views", AuditResult::Outcome::fail, "", {"waited 70 s for the views to agree"}, 7s}};
  Event views{
      c.started + 20s, 0, "judge", "audit", {{"name", "views"}, {"findings", {c.audits[0].findings[0]}}}};
  EXPECT_EQ(first_problem(c, {views})->at, c.started + 13s) << "start of the interval";
  const Event writes{
      c.started + 24s,
      0,
      "judge",
      "audit",
      {{"name", "writes"}, {"findings", {"fine", "a late one"}}, {"wrong_for_ns", {0, 15'000'000'000}}}};
  const auto wrong = first_problem(c, {views, writes});
  EXPECT_EQ(wrong->at, c.started + 9s) << "time of the write";
  EXPECT_EQ(wrong->text, "audit: a late one");
}

TEST(CaseSummary, FalseNodeDownEventComesBeforeItsEffects) {
  CaseResult c = example_run().cases[2];
  c.kernel_reports.clear();
  c.messages = {{"audit x: node2 wrote to shared0 after node3 had begun to recover it: 124 writes", "", 0}};
  const auto down = [&](Duration at, const char* who) {
    return Event{c.started + at,
                 3,
                 "trace",
                 "o2hb_node_event",
                 {{"class", "global"}, {"event", "down"}, {"node", who}}};
  };
  std::vector<Event> events = {Event{c.started, 1, "lab", "power_on"}, Event{c.started, 2, "lab", "power_on"},
                               down(4s, "1"), down(5s, "2")};
  const auto wrong = first_problem(c, events);
  EXPECT_EQ(wrong->at, c.started + 5s);
  EXPECT_EQ(wrong->text, "node3 declares node2 down although it is running");
  events.insert(events.begin() + 2, Event{c.started + 1s, 2, "lab", "gone"});
  EXPECT_EQ(first_problem(c, events)->at, c.ended) << "a dead node is declared down correctly";
}

TEST(CaseSummary, PassedCaseHasNoProblem) {
  EXPECT_FALSE(first_problem(example_run().cases[0], events_of(0)));
}

TEST(CaseSummary, ListsActionsAndExpectations) {
  const CaseResult fence = example_run().cases[2];
  const auto done = case_actions(events_of(2));
  ASSERT_GE(done.size(), 2U);
  EXPECT_EQ(done[0].text, "mounted everywhere");
  EXPECT_EQ(done[1].text, "node2: pause disk");
  const auto expected = case_expectations(
      fence, {Event{fence.started + 2s,
                    2,
                    "judge",
                    "expected_death",
                    {{"cause", "disk_timeout"}, {"from_ns", 4'000'000'000}, {"to_ns", 6'500'000'000}}}});
  EXPECT_EQ(expected[0], "node2 dies by disk_timeout between +4.0 s and +6.5 s");
  EXPECT_EQ(expected[1], "node2: disk path hung to reset: 4.00 s to 6.65 s");
  EXPECT_THAT(expected.back(), HasSubstr("no other node dies"));
}

TEST(CaseSummary, NetworkFaultIsOneLine) {
  const CaseResult c = example_run().cases[2];
  std::vector<Event> events = {
      Event{c.started + 1s, 0, "fault", "network_fault", {{"text", "drop: 1->2 1->3 1->4"}}}};
  for (const int to : {2, 3, 4})
    events.push_back(
        Event{c.started + 1s, 1, "switch", "link_policy", {{"from", 1}, {"to", to}, {"drop", true}}});
  const auto done = case_actions(events);
  ASSERT_EQ(done.size(), 1U);
  EXPECT_EQ(done[0].text, "drop: 1->2 1->3 1->4");
}

TEST(EventDisplay, UsesTheRulesThenKeywords) {
  const Event up{{}, 1, "trace", "o2hb_node_event", {{"class", "global"}, {"event", "up"}, {"node", "3"}}};
  EXPECT_EQ(label_of(up), "node 3 is up");
  EXPECT_EQ(timeline_symbol_of(up), TimelineSymbol::good);
  const Event region{{}, 1, "trace", "o2hb_node_event", {{"class", "region"}, {"event", "up"}}};
  EXPECT_EQ(timeline_symbol_of(region), TimelineSymbol::hidden);
  const Event stays{
      {}, 1, "console", "quorum_decision", {{"title", "not fencing this node, heartbeating: 4"}}};
  EXPECT_EQ(timeline_symbol_of(stays), TimelineSymbol::info);
  const Event decided{
      {},
      1,
      "trace",
      "o2quo_decision",
      {{"verdict", "stay"}, {"connected", "3"}, {"heartbeating", "4"}, {"reason", "majority"}}};
  EXPECT_EQ(label_of(decided), "quorum: stays, 3 of 4 connected (majority)");
  EXPECT_EQ(timeline_symbol_of(decided), TimelineSymbol::info);
  const Event goes{{}, 1, "console", "quorum_decision", {{"title", "fencing this node because"}}};
  EXPECT_EQ(timeline_symbol_of(goes), TimelineSymbol::bad);
  EXPECT_EQ(label_of(Event{{}, 2, "fault", "clock_step", {{"seconds", 3600}}}), "clock stepped by +3600 s");
  EXPECT_EQ(label_of(Event{{}, 2, "fault", "clock_step", {{"seconds", -90}}}), "clock stepped by -90 s");
  const Event new_fault{{}, 2, "fault", "gamma_ray", {{"state", "on"}}};
  EXPECT_EQ(timeline_symbol_of(new_fault), TimelineSymbol::fault);
  EXPECT_EQ(label_of(new_fault), "gamma ray: on");
}

}  // namespace story_test
}  // namespace o2lab
