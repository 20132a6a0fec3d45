// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/run_strategy.h"

#include <gmock/gmock.h>

#include "report/outcome.h"
#include "run/fake_worker_pool_for_test.h"

namespace o2lab::run_strategy_test {

using testing::ElementsAre;

class RunStrategyTest : public StrategyTest {
 protected:
  RunStrategyTest() {
    options_.run.repository = options_.run.results_dir = dir_.path();
    options_.planned_durations = {{"Fake.Short", 1s}, {"Fake.Long", 60s}};
  }
  /// Returns the exit code. GoogleTest cannot run inside a test, so this does not use RunStrategy::run().
  int run_cases(const FakeWorkerPool::Script& script, int workers = 1, Rounds::Fits fits = {}) {
    RunStrategy strategy(options_, expected_, std::move(earlier_),
                         {.workers = workers, .budget_end = options_.budget_end}, std::move(fits));
    FakeWorkerPool& pool = make_pool(script, strategy.limits(), Order::newest_first);
    strategy.schedule_cases(pool, {&short_, &long_});
    return pool.run_to_end(strategy).code.value_or(exit_code_of(pool.result()));
  }
  static CaseResult all_pass(const Trial&) { return passed(); }

  const RegisteredCase short_ = fake_case("Short"), long_ = fake_case("Long");
  RunArguments options_;
  ExpectedFailures expected_;
  ResumeState earlier_;
};

TEST_F(RunStrategyTest, RunsEachRoundWithTheLongestCaseFirst) {
  options_.repeat = 2;
  EXPECT_EQ(run_cases(all_pass, 2), 0);
  EXPECT_THAT(pool_->each(&Trial::test), ElementsAre("Fake.Long", "Fake.Short", "Fake.Long", "Fake.Short"));
  EXPECT_THAT(pool_->each(&Trial::repetition), ElementsAre(0, 0, 1, 1));
  EXPECT_THAT(pool_->each(&Trial::kernel), testing::Each("")) << "each case chooses its kernel";
}

TEST_F(RunStrategyTest, WaitsUntilTheHostHasRoomForACase) {
  run_cases(all_pass, 2, [](const Rounds::Cases& running, const RegisteredCase&) { return running.empty(); });
  ASSERT_EQ(pool_->result().cases.size(), 2U);
  EXPECT_EQ(pool_->result().cases[0].name, "Long") << "in parallel, the newer trial would have ended first";
}

TEST_F(RunStrategyTest, UntilFailCompletesTheRoundOfTheFailure) {
  options_.repeat = 10;
  options_.until_fail = true;
  EXPECT_EQ(run_cases([](const Trial& trial) {
              return trial.test == "Fake.Long" && trial.repetition == 1 ? timed_out() : passed();
            }),
            1);
  EXPECT_THAT(pool_->each(&Trial::repetition), ElementsAre(0, 0, 1, 1));
}

TEST_F(RunStrategyTest, CaseThatSkipsItselfNeitherPassesNorLeavesTheRunUnfinished) {
  EXPECT_EQ(run_cases([](const Trial&) { return skipped_by_its_body(); }), 4);
  EXPECT_EQ(pool_->result().unfinished, "");
}

TEST_F(RunStrategyTest, UntilFailDoesNotRepeatACaseThatSkipsItself) {
  options_.repeat = 10;
  options_.until_fail = true;
  EXPECT_EQ(run_cases([](const Trial&) { return skipped_by_its_body(); }), 4);
  EXPECT_EQ(pool_->trials().size(), 2U);
}

TEST_F(RunStrategyTest, KeepStopsAtTheFirstFailureAndMarksTheRunUnfinished) {
  options_.run.keep_failed_nodes = true;
  EXPECT_EQ(run_cases([](const Trial&) { return timed_out(); }), 1);
  EXPECT_THAT(pool_->each(&Trial::test), ElementsAre("Fake.Long"));
  EXPECT_THAT(pool_->result().unfinished, testing::HasSubstr("1 of 2 results"));
}

TEST_F(RunStrategyTest, DoesNotRepeatAResultFromBeforeResume) {
  earlier_.finished_results = {recorded("Fake.Long")};
  run_cases(all_pass);
  EXPECT_THAT(pool_->each(&Trial::test), ElementsAre("Fake.Short"));
}

TEST_F(RunStrategyTest, WithABudgetCasesStartInTheOrderOfThePatterns) {
  options_.budget_end = HostClock::now() + 24h;
  options_.patterns = {"Fake.Sh*", "Fake.Long"};
  EXPECT_EQ(run_cases(all_pass), 0);
  EXPECT_THAT(pool_->each(&Trial::test), ElementsAre("Fake.Short", "Fake.Long"));
}

TEST_F(RunStrategyTest, UsedUpBudgetStartsNothingAndLeavesTheRunFinished) {
  options_.budget_end = HostClock::now();
  EXPECT_EQ(run_cases(all_pass), 4);
  EXPECT_THAT(pool_->trials(), testing::IsEmpty());
  EXPECT_TRUE(pool_->is_out_of_time());
  EXPECT_FALSE(pool_->interrupted());
  EXPECT_TRUE(stop_.raised()) << "running cases must stop too";
  EXPECT_EQ(pool_->result().unfinished, "");
}

TEST_F(RunStrategyTest, UntilConfidentStopsWhenTheRateIsKnown) {
  options_.repeat = 400;
  options_.until_confident = 0.95;
  options_.rate = 0.5;
  EXPECT_EQ(run_cases(all_pass), 0);
  EXPECT_GT(pool_->trials().size(), 4U);
  EXPECT_LT(pool_->trials().size(), 60U);
}

}  // namespace o2lab::run_strategy_test
