// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how the sweep derives and orders the points in which no node dies, and runs them in batches.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text/parse_json.h"
#include "report/conclusion.h"
#include "run/fake_worker_pool_for_test.h"
#include "sweep/point_order.h"
#include "sweep/sweep_report.h"
#include "sweep/sweep_strategy.h"
#include "sweep/sweep_trials.h"

namespace o2lab::sweep_batch_test {

using Names = std::vector<std::string>;

Names names_of(const std::vector<SweepPoint>& points) {
  Names out;
  for (const SweepPoint& point : points) out.push_back(point.name);
  return out;
}

/// Node 2 asks the nodes 1 and 3 twice. Then node 3 says goodbye to both, and node 1 tells node 2.
std::vector<ClusterMessage> messages() {
  std::vector<ClusterMessage> out;
  for (const char* lock : {"A", "B"})
    for (const int peer : {1, 3}) {
      out.push_back({2, peer, "ASK", false, {{"lock", lock}}});
      out.push_back({peer, 2, "ASK", true, {{"lock", lock}}});
    }
  out.insert(out.end(), {{3, 1, "BYE"}, {3, 2, "BYE"}, {1, 2, "TELL"}, write_as_message(1, "commit")});
  return out;
}

PlaceVisits visits(const std::string& place, int count, int node = 1, const std::string& via = "-") {
  return {node, *KernelPlace::parse(place), "cat", via, count};
}

TEST(ResetPoints, LoseEachKindOfRequestAndReply) {
  EXPECT_EQ(
      names_of(derive_reset_points(messages())),
      (Names{"reset-ASK", "reset-ASK-reply", "reset-ASK-nth2", "reset-BYE", "reset-BYE-nth2", "reset-TELL"}));
}

TEST(HoldPoints, PreferTheMessagesThatMeetTheEvent) {
  EXPECT_EQ(names_of(derive_hold_points(messages(), {.event_node = 3})),
            (Names{"hold-ASK-from2-to3", "hold-ASK-reply-from3-to2", "hold-BYE-from3-to1",
                   "hold-BYE-from3-to1-rivals", "hold-TELL-from1-to2"}));
  const std::vector<SweepPoint> points =
      derive_hold_points(messages(), {.focus = {"TELL"}, .stall_seconds = 9});
  ASSERT_EQ(points.size(), 1U);
  EXPECT_EQ(points[0].fault().text(), "hold --before TELL --from node1 --to node2 --in-section --for 9s");
}

TEST(ParkPoints, KeepTheFirstAndLastVisitOfEachRole) {
  EXPECT_EQ(names_of(derive_park_points({visits("f:after:up_read:1", 3), visits("f:after:up_read:1", 3, 2),
                                         visits("f:after:up_read:1", 99, 3, "g")},
                                        {.event_node = 3})),
            (Names{"park-f-after-up_read-1-cat-node1", "park-f-after-up_read-1-cat-node1-nth3",
                   "park-f-after-up_read-1-cat-via-g-node3"}));
}

TEST(ParkPoints, AddANodeThatComesMuchEarlier) {
  std::vector places{visits("f:after:up_read:1", 1, 1), visits("f:after:up_read:1", 1, 2)};
  places[0].first_visit_ms = 1000;
  EXPECT_EQ(names_of(derive_park_points(places, {})), Names{"park-f-after-up_read-1-cat-node1"});
  places[0].first_visit_ms = 70000;
  EXPECT_THAT(names_of(derive_park_points(places, {})),
              testing::Contains("park-f-after-up_read-1-cat-node2"));
}

TEST(ParkPoints, OmitTheCallsInAtomicContextWhoseFunctionsCountAsReached) {
  const std::vector<PlaceVisits> places = parse_place_visits("f.cold:before:leaf:1 - - 0\n", 1);
  const Names functions{"f", "leaf", "other"};
  EXPECT_THAT(derive_park_points(places, {.functions = functions}), testing::IsEmpty());
  EXPECT_THAT(reached_functions(places, functions), testing::ElementsAre("f", "leaf"));
}

TEST(ParkPoints, StayInTheChosenFunctionsAndFollowTheEndOfAnObject) {
  EXPECT_EQ(names_of(derive_park_points({visits("f.isra.0:before:kfree:1", 1), visits("f:before:memcpy:1", 1),
                                         visits("far:after:up_read:1", 1)},
                                        {.functions = {"f"}})),
            (Names{"park-f.isra.0-before-kfree-1-cat-node1", "park-f.isra.0-return-kfree-1-cat-node1",
                   "park-f-before-memcpy-1-cat-node1"}));
}

TEST(PointOrder, PreferredFunctionsGetMostParksButNotAllPoints) {
  std::vector<SweepPoint> points{derive_reset_points(messages()).front()};
  for (const char* function : {"caller", "changed.isra.0"})
    for (int call = 1; call <= 20; ++call)
      points.push_back(
          derive_park_points({visits(fmt::format("{}:after:up_read:{}", function, call), 1)}, {}).front());
  prefer_parks_in({"changed"}, points);
  std::string order;
  for (const SweepPoint& point : std::span(points).first(21))
    order += point.name.starts_with("park-changed") ? 'P' : point.name.front();
  EXPECT_EQ(order, "PPPpPPPPpPPPPpPPPPrpP");
}

TEST(PointOrder, ChangedPlacesMeetADeathFirstWithTheEarliestTask) {
  std::vector<PlaceVisits> places{visits("f:after:up_read:1", 4), visits("f:after:up_read:1", 4, 2)};
  places[0].first_visit_ms = 900;
  places[1].first_visit_ms = 100;
  places[1].burst = 3;
  std::vector<SweepPoint> points;
  for (const char* scenario : {"Lock", "BusyMount", "BusyPurge", "BusyDeath"})
    for (SweepPoint point : derive_park_points(places, {.functions = {"f"}})) {
      point.scenario = scenario;
      points.push_back(point);
    }
  sort_by_priority(points);
  prefer_parks_in({"f"}, points);
  Names order;
  for (const SweepPoint& point : std::span(points).first(8))
    order.push_back(point.scenario + point.name.substr(point.name.find("-node")));
  EXPECT_EQ(order,
            (Names{"BusyDeath-node2-nth3", "BusyPurge-node2-nth3", "BusyDeath-node1", "BusyMount-node2-nth3",
                   "BusyDeath-node2", "BusyPurge-node1", "BusyDeath-node2-nth4", "Lock-node2-nth3"}));
}

TEST(PointOrder, PlacesNearTheChangeGetMoreParks) {
  std::vector<SweepPoint> points;
  for (int call = 1; call <= 5; ++call)
    for (int node = 1; node <= 9; ++node)
      points.push_back(
          derive_park_points({visits(fmt::format("f:after:up_read:{}", call), 1, node)}, {}).front());
  prefer_parks_in({"f"}, points,
                  {{{"f", "up_read", 5}, 0},
                   {{"f", "up_read", 4}, 3},
                   {{"f", "up_read", 3}, 9},
                   {{"f", "up_read", 2}, 50}});
  std::string order;
  for (const SweepPoint& point : std::span(points).first(12)) order += point.trigger.kind.back();
  EXPECT_EQ(order, "453452451345");
}

TEST(PointQueue, BatchInChosenFunctionsTakesOnlyPointsThatAreAlmostDue) {
  SweepState state{.repeatable_scenarios = {"Near", "Other"}};
  for (size_t index = 0; index < 100; ++index)
    state.points.push_back({.name = "point",
                            .scenario = index == 0 || index == 5 || index == 99 ? "Near" : "Other",
                            .disturbance = Disturbance::park});
  const auto first_batch = [&] {
    PointQueue queue(state);
    for (size_t index = 0; index < state.points.size(); ++index) queue.push_back(index);
    return queue.take_batch();
  };
  EXPECT_EQ(first_batch(), (std::vector<size_t>{0, 5, 99}));
  state.settings.functions = {"f"};
  EXPECT_EQ(first_batch(), (std::vector<size_t>{0, 5}));
  for (SweepPoint& point : state.points) point.disturbance = Disturbance::hold;
  EXPECT_EQ(first_batch(), (std::vector<size_t>{0, 5, 99}));
}

TEST(PointOrder, ParksEachPlaceOnceBeforeAnyTwiceAndRareOnesFirst) {
  std::vector<SweepPoint> points;
  for (int scenario = 0; scenario < 20; ++scenario)
    for (SweepPoint point :
         derive_park_points({visits("hot:after:up_read:1", 99), visits("rare:after:up_read:1", 1)}, {})) {
      point.scenario = std::to_string(scenario);
      points.push_back(point);
    }
  points.push_back(derive_reset_points(messages()).front());
  sort_by_priority(points);
  limit_parks_per_place(points);
  ASSERT_EQ(points.size(), 1U + 2 * 12);
  EXPECT_EQ(names_of({points.begin(), points.begin() + 4}),
            (Names{"reset-ASK", "park-rare-after-up_read-1-cat-node1", "park-hot-after-up_read-1-cat-node1",
                   "park-rare-after-up_read-1-cat-node1"}));
  points[1].outcome = PointOutcome::passed;
  points[2].outcome = PointOutcome::not_reached;
  EXPECT_THAT(sweep_summary({.points = points}),
              testing::HasSubstr("parked    1 of 2 places reached (50 %)"));
}

class SweepBatchTest : public StrategyTest {
 protected:
  /// Sweeps `points_` on fake nodes, and returns the points of each trial.
  Names sweep() {
    SweepStrategy::Options options{.scenarios = {fake_case("S").spec}};
    options.kernel.info = nlohmann::json::object();
    Bug bug;
    bug.id = "leak";
    bug.case_name = "Fake.S";
    bug.symptom.finding_regex = "lost objects: 1$";
    options.known.excuse_known_bugs([bug](const std::string&) { return KernelBugs{{bug}}; });
    SweepState state{
        .recorded_events = {{"S", 3}}, .findings = findings_before_resume_, .repeatable_scenarios = {"S"}};
    for (const std::string& name : points_)
      state.points.push_back({name, before_message(name), 0, "S", {}, {}, Disturbance::hold, 1});
    SweepStrategy strategy(run_, state, options);
    Names batches;
    FakeWorkerPool& pool = make_pool([&](const Trial& trial) {
      const fs::path file = sweep_trial_file(run_dir_, trial.repetition);
      nlohmann::json data = parse_json(read_file(file));
      CaseResult result = run_batch(data, batches.emplace_back());
      write_file(file, data.dump());
      if (batches.back() == is_interrupted_after_) stop_.raise();
      return result;
    });
    strategy.run(pool);
    code_ = *pool.run_to_end(strategy).code;
    const SweepState saved = SweepState::load(run_dir_);
    for (const SweepPoint& point : saved.points) outcomes_.push_back(point.outcome);
    findings_ = saved.findings;
    return batches;
  }

  /// `ran` receives the names of the points that have started.
  CaseResult run_batch(nlohmann::json& data, std::string& ran) const {
    for (const SweepPoint& point : data["batch"].get<std::vector<SweepPoint>>()) {
      ran += point.name;
      data["is_running"] = true;
      if (point.name == fails_in_steps_) return timed_out();
      data["reached"].push_back(point.name != needs_new_nodes_ || ran.size() == 1);
      data.erase("is_running");
      if (point.name == fences_node_) break;
    }
    if (ran == is_skipped_alone_) return skipped_by_its_body();
    if (const auto leaks = audits_after_.find(ran); leaks != audits_after_.end())
      return recorded("Fake.Any", [&](CaseRecord& record) {
        for (const std::string& leak : leaks->second) record_audit(record, audit_, leak);
      });
    return !fails_audits_.empty() && ran.find(fails_audits_) != std::string::npos ? kernel_warning()
                                                                                  : passed();
  }

  RunOptions run_;
  std::string audit_ = "lock_objects_released";
  std::vector<SweepFinding> findings_before_resume_;
  Names points_{"a", "b", "c"};
  std::string fails_in_steps_, fails_audits_, needs_new_nodes_, fences_node_, is_interrupted_after_,
      is_skipped_alone_;
  std::map<std::string, Names> audits_after_;  ///< their findings, by the points of the trial
  std::vector<PointOutcome> outcomes_;
  std::vector<SweepFinding> findings_;
  int code_ = -1;
};

constexpr PointOutcome kPassed = PointOutcome::passed, kFailed = PointOutcome::failed,
                       kKnown = PointOutcome::known;

TEST_F(SweepBatchTest, OneClusterServesAllPoints) {
  EXPECT_EQ(sweep(), Names{"abc"});
  EXPECT_EQ(outcomes_, std::vector(3, kPassed));
  EXPECT_EQ(code_, 0);
}

TEST_F(SweepBatchTest, ThePointsBeforeAFailureRunAgainForTheirAudits) {
  fails_in_steps_ = "b";
  EXPECT_EQ(sweep(), (Names{"ab", "b", "ac"}));
  EXPECT_EQ(outcomes_, (std::vector{kPassed, kFailed, kPassed}));
  EXPECT_EQ(names_of(findings_.at(0).earlier_points), Names{"a"});
}

TEST_F(SweepBatchTest, AFailedAuditIsTracedToItsPoint) {
  fails_audits_ = "b";
  EXPECT_EQ(sweep(), (Names{"abc", "a", "b", "b", "c"}));
  ASSERT_EQ(findings_.size(), 1U);
  EXPECT_EQ(findings_[0].point.name, "b");
  EXPECT_TRUE(findings_[0].is_confirmed);
  EXPECT_EQ(outcomes_, (std::vector{kPassed, kFailed, kPassed}));
}

TEST_F(SweepBatchTest, AFailedAuditCountsEvenIfNoPointRepeatsIt) {
  fails_audits_ = "abc";
  EXPECT_EQ(sweep(), (Names{"abc", "a", "b", "c"}));
  EXPECT_EQ(code_, 1);
  EXPECT_EQ(summary_line(count_tests(pool_->result())), "3 passed, 1 failed, 0 skipped");
  EXPECT_THAT(read_file(run_dir_ / "findings" / findings_.at(0).name / "steps.sh"),
              testing::ContainsRegex("--before a .*\nscenario Fake.S\n.*--before b .*--before c "));
}

TEST_F(SweepBatchTest, AKnownBugOfItsPointsExplainsAFailedAudit) {
  audits_after_ = {{"abc", {"lost objects: 2"}}, {"b", {"lost objects: 1"}}};
  EXPECT_EQ(sweep(), (Names{"abc", "a", "b", "c"}));
  EXPECT_EQ(outcomes_, (std::vector{kPassed, kKnown, kPassed}));
  EXPECT_THAT(findings_, testing::IsEmpty());
  EXPECT_TRUE(fs::is_empty(run_dir_ / "findings"));
  EXPECT_EQ(excuse_of(pool_->result().cases.at(0)).bugs, Names{"leak"});
  EXPECT_EQ(code_, 0);
}

TEST(FailedBatches, AllowEachPointTheDamageOfTheKnownBug) {
  const std::string one = "lost o2dlm_lockres: # has 1, but lists 0";
  EXPECT_TRUE(can_add_up_to(one, one, 3));
  EXPECT_TRUE(can_add_up_to("lost o2dlm_lockres: # has 3, but lists 0", one, 3));
  for (const char* other :
       {"lost o2dlm_lockres: # has 4, but lists 0", "lost o2dlm_lockres: # has #, but lists 0",
        "lost o2dlm_lockres: # has 3, but lists 1", "lost o2dlm_lock: # has 3, but lists 0"})
    EXPECT_FALSE(can_add_up_to(other, one, 3)) << other;
}

TEST_F(SweepBatchTest, AKnownBugExplainsNoBatchWithAPointThatIsNotReachedAlone) {
  audits_after_ = {{"abc", {"lost objects: 2"}}, {"b", {"lost objects: 1"}}};
  is_skipped_alone_ = "c";
  EXPECT_EQ(sweep(), (Names{"abc", "a", "b", "c"}));
  EXPECT_EQ(findings_.size(), 1U);
  EXPECT_EQ(code_, 1);
}

TEST_F(SweepBatchTest, AKnownBugExplainsNoMoreThanOneLeakForEachPoint) {
  audits_after_ = {{"abc", {"lost objects: 4"}}, {"b", {"lost objects: 1"}}};
  sweep();
  EXPECT_EQ(findings_.size(), 1U);
}

TEST_F(SweepBatchTest, AKnownBugExplainsOnlyALeakOfLockObjects) {
  audit_ = "other";
  audits_after_ = {{"abc", {"lost objects: 2"}}, {"b", {"lost objects: 1"}}};
  sweep();
  EXPECT_EQ(findings_.size(), 1U);
}

TEST_F(SweepBatchTest, AResumeKeepsTheFindingOfABatch) {
  audits_after_ = {{"abc", {"lost objects: 2"}}};
  sweep();
  findings_before_resume_ = findings_;
  audits_after_["b"] = {"lost objects: 1"};
  sweep();
  EXPECT_EQ(findings_.size(), 1U);
  EXPECT_EQ(code_, 1);
}

TEST_F(SweepBatchTest, AKnownBugExplainsNoFurtherFailureOfABatch) {
  audits_after_ = {{"abc", {"lost objects: 2", "lost pages: 2"}}, {"b", {"lost objects: 1"}}};
  sweep();
  EXPECT_EQ(findings_.size(), 1U);
  EXPECT_EQ(code_, 1);
}

TEST_F(SweepBatchTest, AKnownBugExplainsNoBatchWithPointsThatHaveNotRunAlone) {
  audits_after_ = {{"abc", {"lost objects: 2"}}, {"b", {"lost objects: 1"}}};
  is_interrupted_after_ = "b";
  EXPECT_EQ(sweep(), (Names{"abc", "a", "b"}));
  EXPECT_EQ(findings_.size(), 1U);
  EXPECT_EQ(code_, 1);
}

TEST_F(SweepBatchTest, AKnownBugExplainsOnlyTheBatchOfItsPoint) {
  points_ = {"a", "b", "c", "d"};
  fences_node_ = "b";
  audits_after_ = {{"ab", {"lost objects: 2"}}, {"cd", {"lost objects: 2"}}, {"a", {"lost objects: 1"}}};
  EXPECT_EQ(sweep(), (Names{"ab", "a", "b", "cd", "c", "d"}));
  ASSERT_EQ(findings_.size(), 1U);
  EXPECT_THAT(read_file(run_dir_ / "findings" / findings_[0].name / "steps.sh"),
              testing::ContainsRegex("--before c .*--before d "));
  EXPECT_EQ(code_, 1);
}

TEST_F(SweepBatchTest, APointThatAUsedClusterMissesGetsNewNodes) {
  needs_new_nodes_ = "b";
  EXPECT_EQ(sweep(), (Names{"abc", "b"}));
  EXPECT_EQ(outcomes_, std::vector(3, kPassed));
}

TEST_F(SweepBatchTest, ADeathEndsTheBatch) {
  fences_node_ = "a";
  EXPECT_EQ(sweep(), (Names{"a", "bc"}));
  EXPECT_EQ(outcomes_, std::vector(3, kPassed));
}

}  // namespace o2lab::sweep_batch_test
