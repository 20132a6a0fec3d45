// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/schedule_shrinking.h"

#include <gtest/gtest.h>

#include "base/files/installed.h"

namespace o2lab {
namespace smaller_schedule_test {

CaseResult failed(const char* text, FailureClass failure = FailureClass::expectation) {
  CaseResult out;
  out.verdict = Verdict::fail;
  out.failure = failure;
  out.messages = {{text, "", 0}};
  return out;
}

TEST(SmallerSchedule, NoRerunStartsAfterTheDeadline) {
  Schedule schedule;
  schedule.steps = {"kill node1", "kill node2", "kill node3"};
  const auto always_fails = [](const Schedule&) { return true; };
  EXPECT_EQ(shrink_until(HostClock::now() + 1h, schedule, 8, always_fails).steps.size(), 1U);
  EXPECT_EQ(shrink_until(HostClock::now(), schedule, 8, always_fails).steps, schedule.steps);
}

TEST(SmallerSchedule, OnlyTheSameFailureCountsAsReproduced) {
  const FailureSignature first = signature_of(failed("record 1234 of node2 is lost after 3.25 s"));
  EXPECT_TRUE(fails_in_same_way(failed("record 777 of node2 is lost after 0.50 s"), first));
  EXPECT_FALSE(fails_in_same_way(failed("node2 did not mount"), first));
  CaseResult of_audit = failed("record 1234 of node2 is lost after 3.25 s", FailureClass::kernel);
  of_audit.messages.front().kind = FindingKind::audit;
  EXPECT_FALSE(fails_in_same_way(of_audit, first));
  CaseResult passed = failed("record 1234 of node2 is lost after 3.25 s");
  passed.verdict = Verdict::pass;
  EXPECT_FALSE(fails_in_same_way(passed, first));
  CaseResult report = failed("record 777 of node2 is lost after 0.50 s");
  report.kernel_reports = {{1, {}, "oops", "NULL pointer", ""}};
  EXPECT_TRUE(fails_in_same_way(report, first))
      << "a report that did not fail the case was expected, or is only noted";
}

TEST(SmallerSchedule, CommandIncludesScheduleSeedKernelAndTopology) {
  ScheduleRun run{"Nemesis.RandomFaults", "/r/schedule-smallest.json", 42, "debug", ""};
  EXPECT_EQ(rerun_command_for(run),
            invoked_program_name() +
                " run Nemesis.RandomFaults --schedule /r/schedule-smallest.json --seed 42 --kernel debug");
  run.topology = "five-node";
  EXPECT_TRUE(rerun_command_for(run).ends_with(" --kernel debug --topology five-node"));
  run.flavour = "stock";
  EXPECT_TRUE(rerun_command_for(run).ends_with(" --kernel patched --topology five-node"));
}

TEST(SmallerSchedule, SearchLeavesHalfOfTheBudget) {
  const HostClock::time_point now = HostClock::now();
  EXPECT_EQ(shrink_deadline(now, {}), now + 15min);
  EXPECT_EQ(shrink_deadline(now, now + 6h), now + 15min);
  EXPECT_EQ(shrink_deadline(now, now + 10min), now + 5min);
  EXPECT_LT(shrink_deadline(now, now - 1s), now);
}

TEST(SmallerSchedule, MessageStatesWhetherTheFailureReproduced) {
  const Schedule whole = make_schedule(7, 3, 3);
  Schedule smallest = whole;
  smallest.rounds.resize(1);
  EXPECT_EQ(shrink_result_message(whole, smallest, true, 4, "o2lab run X"),
            "of 3 rounds of faults 1 still fail in the same way after 4 tries: " + describe(whole.rounds[0]) +
                "; again: o2lab run X");
  EXPECT_EQ(
      shrink_result_message(whole, whole, false, 9, "o2lab run X"),
      "the failure did not come back in 9 repetitions, the last with the same faults; again: o2lab run X");
}

}  // namespace smaller_schedule_test
}  // namespace o2lab
