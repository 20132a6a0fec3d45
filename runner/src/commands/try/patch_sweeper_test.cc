// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_sweeper.h"

#include <gmock/gmock.h>

#include "base/text/parse_json.h"
#include "base/text/valid_text.h"
#include "commands/try/patch_strategy.h"
#include "run/fake_worker_pool_for_test.h"
#include "sweep/scenarios.h"
#include "sweep/sweep_trials.h"

namespace o2lab::patch_sweeper_test {

using testing::ElementsAre;
using testing::HasSubstr;

/// The scenario has a kill point, and the parks "first" and "second" in lookup(), which share a batch.
class PatchSweeperTest : public StrategyTest {
 protected:
  enum class AtPoint {
    passes,
    fails,
    fails_once,
    fails_after_other_point,
    fails_audit_of_batch,
    is_not_reached
  };
  using Behaviour = std::map<std::string, AtPoint>;  ///< by the name of a point; the others pass

  PatchSweeperTest() {
    scenario_.spec.suite = kScenarioSuite;
    register_sweep_case(scenario_);
    later_scenario_.spec.suite = kScenarioSuite;
    register_sweep_case(later_scenario_);
  }
  /// Returns the exit code.
  std::optional<int> try_patch(Behaviour with, Behaviour without) {
    SweepStrategy::Options sweep{.scenarios = {scenario_.spec}, .out = stderr};
    if (has_later_scenario_) {
      sweep.scenarios.insert(sweep.scenarios.begin(), later_scenario_.spec);
      sweep.later_scenarios = {later_scenario_.spec.name};
    }
    sweep.kernel.flavour = "1";
    sweep.kernel.info = nlohmann::json::object();
    PatchSweeper sweeper(run_, sweep, {changed_functions_, {"acquire"}}, sweep_time_);
    PatchStrategy::Options options;
    options.cases = {&case_};
    options.args_to_try_case = {"try", "--cases"};
    options.sweeper = &sweeper;
    answer_ = {};
    answer_.posted_patches.titles = {"a patch"};
    PatchStrategy strategy(
        options, run_, {[](size_t count) { return std::to_string(count); }, {}, LineProbes({}, {}), ""},
        PatchCache(dir_.path() / "cache"), [](const auto&, const auto&) { return true; }, answer_, stop_);
    const auto script = [&](const Trial& trial) {
      return trial.test == case_.full_name() ? passed()
                                             : run_sweep_trial(trial, trial.kernel == "1" ? with : without);
    };
    strategy.run(make_pool(script));
    pool_->finish(strategy);
    EXPECT_EQ(pool_->fatal_error(), "");
    return strategy.conclude(*pool_).code;
  }

  static SweepPoint park(const std::string& name, const std::string& place, int visits = 1) {
    return {.name = name, .trigger = at_place(1, place), .disturbance = Disturbance::park, .visits = visits};
  }

  CaseResult run_sweep_trial(const Trial& trial, Behaviour& behaviour) {
    const fs::path file = sweep_trial_file(run_dir_, run_.seed + trial.repetition);
    nlohmann::json data = parse_json(read_file(file));
    CaseResult result = data.contains("batch") ? passed() : recording_;
    trials_.push_back((data.contains("batch") ? "run " : "record ") + trial.test);
    if (!data.contains("batch") && trial.kernel == "0" && failed_base_recordings_-- > 0)
      return kernel_warning();
    if (!data.contains("batch"))
      data.update({{"events", 3},
                   {"can_repeat", true},
                   {"reached_functions", std::vector{"lookup"}},
                   {"points", recorded_points_}});
    for (const SweepPoint& point : data.value("batch", std::vector<SweepPoint>())) {
      points_by_kernel_[trial.kernel].push_back(point.name);
      AtPoint& at = behaviour[point.name == "park-batch" ? "second" : point.name];
      const bool is_first = !data.contains("reached");
      if (at == AtPoint::fails || at == AtPoint::fails_once ||
          (at == AtPoint::fails_after_other_point && !is_first)) {
        result = timed_out();
        data["is_running"] = true;
        if (at == AtPoint::fails_once) at = AtPoint::passes;
        break;
      }
      if (at == AtPoint::fails_audit_of_batch && !is_first) result = timed_out();
      if (at == AtPoint::is_not_reached && is_first) result = skipped_by_its_body();
      data["reached"].push_back(at != AtPoint::is_not_reached);
    }
    write_file(file, json_text(data));
    return result;
  }

  const RegisteredCase case_ = fake_case("Mount");
  RegisteredCase scenario_ = fake_case("Patched");
  RegisteredCase later_scenario_ = fake_case("Later");
  bool has_later_scenario_ = false;
  std::vector<std::string> changed_functions_{"lookup"}, trials_;
  std::vector<SweepPoint> recorded_points_{SweepPoint{"kill"}, park("first", "lookup:after:up_read:1"),
                                           park("second", "lookup:after:up_read:2", 2)};
  CaseResult recording_ = passed();
  int failed_base_recordings_ = 0;
  Duration sweep_time_ = 1h;
  RunOptions run_;
  PatchTestResult answer_;
  std::map<std::string, std::vector<std::string>> points_by_kernel_;
};

TEST_F(PatchSweeperTest, ParksComeFirstAndPassedPointsDoNotRunOnTheBase) {
  EXPECT_EQ(try_patch({}, {{"second", AtPoint::fails}}), 0);
  EXPECT_THAT(points_by_kernel_["1"], ElementsAre("first", "second", "kill"));
  EXPECT_THAT(points_by_kernel_["0"], ElementsAre());
  EXPECT_EQ(answer_.sweep->text(),
            "The sweep parked tasks at 2 of 2 points in lookup() and 1 caller, and ran 1 of 1 other point.");
}

TEST_F(PatchSweeperTest, FailedPointIsRepeatedAloneOnBothKernels) {
  EXPECT_EQ(try_patch({{"second", AtPoint::fails}}, {}), 1);
  EXPECT_THAT(format_patch_summary(answer_), HasSubstr("It breaks Sweep.Patched/second:"));
  EXPECT_EQ(std::ranges::count(points_by_kernel_["0"], "first"), 1);
  EXPECT_FALSE(answer_.is_point_missing_on_base);
  EXPECT_THAT(answer_.reproducer, ElementsAre(testing::EndsWith("/steps.sh")));
}

TEST_F(PatchSweeperTest, BaseThatDoesNotReachThePointHasPassed) {
  EXPECT_EQ(try_patch({{"second", AtPoint::fails}}, {{"second", AtPoint::is_not_reached}}), 1);
  EXPECT_THAT(format_patch_summary(answer_), HasSubstr("The baseline never reached this point"));
}

TEST_F(PatchSweeperTest, FailureOfBothKernelsIsNoRegressionEvenAtAnotherPlace) {
  for (const char* point_of_base : {"second", "first"}) {
    EXPECT_EQ(try_patch({{"second", AtPoint::fails}}, {{point_of_base, AtPoint::fails}}), 0);
    EXPECT_THAT(answer_.findings.failed_on_both, ElementsAre("Sweep.Patched/second"));
  }
}

TEST_F(PatchSweeperTest, BaseIsRecordedUpToThreeTimes) {
  failed_base_recordings_ = 2;
  EXPECT_EQ(try_patch({{"second", AtPoint::fails}}, {{"first", AtPoint::fails}}), 0);
  failed_base_recordings_ = 3;
  EXPECT_EQ(try_patch({{"second", AtPoint::fails}}, {}), 4);
  EXPECT_THAT(answer_.missing_step, HasSubstr("Patched/second fails with the change"));
}

TEST_F(PatchSweeperTest, FailureThatDoesNotRecurIsOnlyListed) {
  EXPECT_EQ(try_patch({{"second", AtPoint::fails_once}}, {}), 0);
  EXPECT_THAT(format_patch_summary(answer_), HasSubstr("Patched/second: "));
  EXPECT_THAT(points_by_kernel_["0"], ElementsAre());
}

TEST_F(PatchSweeperTest, FailureThatNeedsEarlierPointsIsComparedWithThem) {
  for (const AtPoint at : {AtPoint::fails_after_other_point, AtPoint::fails_audit_of_batch}) {
    EXPECT_EQ(try_patch({{"second", at}}, {}), 1);
    EXPECT_FALSE(answer_.is_point_missing_on_base);
    EXPECT_THAT(answer_.reproducer, ElementsAre(testing::EndsWith("/steps.sh")));
    EXPECT_EQ(try_patch({{"second", at}}, {{"second", at}}), 0);
  }
}

TEST_F(PatchSweeperTest, SweepThatCouldNotRunIsNoPass) {
  recording_ = skipped_by_its_body();
  EXPECT_EQ(try_patch({}, {}), 4);
  EXPECT_THAT(format_patch_summary(answer_), HasSubstr("could not record any scenario"));
  recording_ = infrastructure_error();
  EXPECT_EQ(try_patch({}, {}), 3);
}

TEST_F(PatchSweeperTest, EndOfTheBudgetIsNoPass) {
  EXPECT_EQ(try_patch({}, {}), 0);
  answer_.is_out_of_time = true;
  EXPECT_EQ(overall_patch_verdict(answer_), PatchVerdict::inconclusive);
}

TEST_F(PatchSweeperTest, TimeCountsFromTheFirstBatch) {
  sweep_time_ = Duration::zero();
  EXPECT_EQ(try_patch({}, {}), 0);
  EXPECT_THAT(points_by_kernel_["1"], ElementsAre("first", "second"));
}

TEST_F(PatchSweeperTest, LaterScenarioFollowsThePointsOfTheOthers) {
  has_later_scenario_ = true;
  EXPECT_EQ(try_patch({}, {}), 0);
  EXPECT_THAT(trials_, ElementsAre("record Sweep.Patched", "run Sweep.Patched", "run Sweep.Patched",
                                   "record Sweep.Later", "run Sweep.Later", "run Sweep.Later"));
  sweep_time_ = Duration::zero();
  trials_.clear();
  EXPECT_EQ(try_patch({}, {}), 0);
  EXPECT_THAT(trials_, ElementsAre("record Sweep.Patched", "run Sweep.Patched", "record Sweep.Later"));
}

TEST_F(PatchSweeperTest, LaterScenarioIsRecordedAtOnceIfAChangedFunctionHasNotRun) {
  has_later_scenario_ = true;
  changed_functions_.emplace_back("purge");
  sweep_time_ = Duration::zero();
  EXPECT_EQ(try_patch({}, {}), 0);
  EXPECT_THAT(trials_, ElementsAre("record Sweep.Patched", "record Sweep.Later", testing::StartsWith("run")));
}

TEST_F(PatchSweeperTest, FunctionInAtomicContextGetsTheOtherPointsAtOnce) {
  has_later_scenario_ = true;
  recorded_points_ = {SweepPoint{"kill"}};
  EXPECT_EQ(try_patch({}, {}), 0);
  EXPECT_THAT(trials_, ElementsAre("record Sweep.Patched", "run Sweep.Patched", "record Sweep.Later",
                                   "run Sweep.Later"));
  EXPECT_EQ(
      answer_.sweep->text(),
      "No task was parked: 2 recorded scenarios reached no call that may sleep in lookup() and 1 caller. "
      "The sweep ran 2 of 2 points at messages and disk writes.");
}

TEST_F(PatchSweeperTest, SimilarParksHaveTheCalleeOrTheFunctionAndEachPlaceOnce) {
  SweepPoint later = park("later", "old:after:up_read:1");
  later.trigger.occurrence = 2;
  std::vector<std::string> names;
  for (const SweepPoint& one :
       similar_parks(park("failed", "lookup.isra.0:after:up_read:3"),
                     {SweepPoint{"kill"}, park("unrelated", "old:after:up_write:1"),
                      park("function", "lookup:after:up_write:1"), later,
                      park("callee", "old:after:up_read:1"), park("both", "lookup:after:up_read:2")}))
    names.push_back(one.name);
  EXPECT_THAT(names, ElementsAre("both", "callee", "function"));
}

}  // namespace o2lab::patch_sweeper_test
