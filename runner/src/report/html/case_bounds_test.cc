// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/case_bounds.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "caseapi/windows.h"
#include "judge/fencing/fence_interval.h"
#include "report/html/case_summary.h"

namespace o2lab {
namespace case_bounds_test {

using testing::ElementsAre;
using testing::Field;

/// A case that expects node 3 to die, from 5 s after its start, with the kernel's default timeouts.
class ExpectedDeath : public testing::Test {
 protected:
  ExpectedDeath() {
    topology_.dead_threshold = 31;
    topology_.idle_timeout = 30s;
    topology_.keepalive_delay = 2s;
    result_.cluster = cluster_settings(topology_, 3);
    result_.ended = result_.started + 200s;
  }

  /// The fault begins `delay` after the expectation, which restarts the window.
  void expect(Cause cause, Window window, Duration delay = 0s) {
    cause_ = cause;
    window_ = window;
    since_ = result_.started + 5s + delay;
    oracle_.expect(3, cause, window, since_);
    events_.push_back({result_.started + 5s,
                       3,
                       "judge",
                       "expected_death",
                       {{"cause", name_of(cause)},
                        {"from_ns", window.not_before.count()},
                        {"to_ns", window.within.count()}}});
    events_.push_back({since_ + 1ms, 0, "fault", "network_fault", {{"text", "cut"}}});
  }
  void expect_quorum() {
    expect(Cause::quorum, between(topology_.quorum_decision_earliest() - 500ms,
                                  topology_.quorum_decision_latest() + kHostSlack));
  }
  void die_after(Duration time) {
    events_.push_back({since_ + time, 3, "judge", "death", {{"cause", name_of(cause_)}}});
    oracle_.death({3, since_ + time, cause_, ""});
    result_.intervals.push_back(
        make_interval(fence_interval_name(3, name_of(cause_)), time, window_.not_before, window_.within));
  }
  std::vector<MissedBound> judge() {
    result_.messages = oracle_.verdict();
    result_.verdict = result_.messages.empty() ? Verdict::pass : Verdict::fail;
    return missed_bounds(result_, events_);
  }

  Topology topology_;
  FenceOracle oracle_;
  CaseResult result_;
  std::vector<Event> events_;
  Cause cause_ = Cause::unknown;
  Window window_;
  TimePoint since_;
};

TEST_F(ExpectedDeath, LateDeathHasTheSameTimesInMessageAndTimeline) {
  expect_quorum();
  events_.push_back({since_ + 98s, 3, "console", "quorum_decision", {{"title", "fencing this node"}}});
  die_after(108s);
  const std::vector<MissedBound> bounds = judge();
  ASSERT_EQ(bounds.size(), 1U);
  EXPECT_EQ(bounds[0].text, "node3 had to die before +103.3 s; it died 4.7 s too late.");
  EXPECT_EQ(
      bounds[0].basis,
      "103.3 s = 30 s o2net idle timeout + 66 s quorum delay (dead threshold 31 + 2 heartbeats) + 5.8 s "
      "kernel timer slack + 1.5 s margin of the case.");
  const TimeOrigin origin = time_origin(result_, events_);
  EXPECT_EQ(origin.description, "the fault after which node3 has to die");
  const auto problem = first_problem(result_, events_);
  EXPECT_EQ(origin.text(problem->at), "+108.0 s");
  EXPECT_EQ(problem->text, "node 3 died by quorum after 108 s, later than its bound of 103 s");
  EXPECT_THAT(
      key_events(result_, events_),
      ElementsAre(Field(&KeyEvent::text, "cut"), Field(&KeyEvent::text, "node3: quorum: fencing this node"),
                  Field(&KeyEvent::text, "bound: node3 must be dead"),
                  Field(&KeyEvent::text, "node3 dies 4.7 s too late")));
}

TEST_F(ExpectedDeath, EarlyDeathNamesTheLowerBound) {
  expect_quorum();
  die_after(90s);
  const std::vector<MissedBound> bounds = judge();
  ASSERT_EQ(bounds.size(), 1U);
  EXPECT_EQ(bounds[0].text, "node3 had to die after +93.5 s; it died 3.5 s too early.");
  EXPECT_THAT(bounds[0].basis, testing::EndsWith(" − 2 s keepalive delay − 0.5 s margin of the case."));
}

TEST_F(ExpectedDeath, RestartedWindowCountsFromTheFault) {
  expect(Cause::disk_timeout, within(topology_.write_timeout_latest() + kHostSlack), 1800ms);
  die_after(70s);
  const std::vector<MissedBound> bounds = judge();
  EXPECT_EQ(time_origin(result_, events_).at, since_);
  ASSERT_EQ(bounds.size(), 1U);
  EXPECT_THAT(bounds[0].basis, testing::StartsWith("66.6 s = 60 s heartbeat write timeout"));
}

TEST_F(ExpectedDeath, DeathThatInterruptedAWaitIsDatedToTheDeath) {
  expect(Cause::disk_timeout, within(66s), 1800ms);
  events_.push_back({since_, 3, "disk", "disk_hang"});
  die_after(70s);
  judge();
  result_.intervals.clear();
  result_.messages = {{.text = result_.messages.at(0).text, .kind = FindingKind::check, .at = since_ + 77s}};
  EXPECT_EQ(first_problem(result_, events_)->at, since_ + 70s);
  EXPECT_THAT(
      missed_bounds(result_, events_),
      ElementsAre(Field(&MissedBound::text, "node3 had to die before +66.0 s; it died 4 s too late.")));
}

TEST_F(ExpectedDeath, FinalPowerOffIsNotTheMissingDeath) {
  expect(Cause::watchdog, within(20s), 1s);
  events_.push_back({since_ + 40s, 3, "judge", "death", {{"cause", "host_power"}}});
  const std::vector<MissedBound> bounds = judge();
  ASSERT_EQ(bounds.size(), 1U);
  EXPECT_EQ(bounds[0].text, "node3 had to die before +20.0 s; it did not die.");
  EXPECT_THAT(bounds[0].basis,
              testing::StartsWith("The case sets this bound. The cluster ran ocfs2 on o2cb"));
  EXPECT_EQ(key_events(result_, events_).back().text, "bound: node3 has not died");
}

TEST_F(ExpectedDeath, DeathInTimeMissesNothing) {
  expect_quorum();
  die_after(98s);
  EXPECT_THAT(judge(), testing::IsEmpty());
  EXPECT_THAT(key_events(result_, events_), testing::IsEmpty());
}

TEST(CaseBounds, CaseWithoutDeathsCountsFromItsStart) {
  CaseResult result;
  result.started += 7s;
  result.intervals = {make_interval("umount", 5s, 0s, 3s), make_interval("mount", 1s, 0s, 3s)};
  const TimeOrigin origin = time_origin(result, {});
  EXPECT_EQ(origin.text(result.started - 1ms), "+0.0 s");
  EXPECT_EQ(origin.text(result.started - 2s), "-2.0 s");
  EXPECT_THAT(missed_bounds(result, {}),
              ElementsAre(Field(&MissedBound::text, "umount: allowed at most 3.00 s; too late by 2.00 s.")));
}

}  // namespace case_bounds_test
}  // namespace o2lab
