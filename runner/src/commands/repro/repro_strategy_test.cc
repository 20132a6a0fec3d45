// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/repro_strategy.h"

#include <gmock/gmock.h>

#include "run/fake_worker_pool_for_test.h"

namespace o2lab::repro_strategy_test {

using testing::ElementsAre;

/// The bug reproduces in every run, so three clean runs are enough to rule it out.
class ReproStrategyTest : public StrategyTest {
 protected:
  static KernelBuild build_named(const char* name) {
    KernelBuild build;
    build.flavour = name;
    build.info = nlohmann::json::object();
    return build;
  }
  /// Returns the exit code.
  std::optional<int> reproduce(const FakeWorkerPool::Script& script, bool both, int fixed_runs = 0,
                               int workers = 1) {
    Bug bug;
    bug.id = "slow-mount";
    bug.case_name = "Fake.Mount";
    bug.symptom.finding_regex = "for node2 to mount";
    ReproStrategy::Kernels kernels{"stock", build_named("bad"), std::nullopt};
    if (both) kernels.good = build_named("good");
    ReproStrategy strategy(options_, bug, kernels, fixed_runs);
    return make_pool(script, {.workers = workers}, Order::newest_first).run_to_end(strategy).code;
  }
  static CaseResult bad_kernel_fails(const Trial& trial) {
    return trial.kernel == "bad" ? timed_out() : passed();
  }

  RunOptions options_;
};

TEST_F(ReproStrategyTest, StopsAtTheFirstRunWithTheSymptom) {
  EXPECT_EQ(
      reproduce([](const Trial& trial) { return trial.repetition == 1 ? timed_out() : passed(); }, false), 0);
  EXPECT_THAT(pool_->each(&Trial::kernel), ElementsAre("bad", "bad"));
}

TEST_F(ReproStrategyTest, ExitsWith1AfterEnoughCleanRuns) {
  EXPECT_EQ(reproduce([](const Trial&) { return passed(); }, false), 1);
  EXPECT_EQ(pool_->trials().size(), 3U);
}

TEST_F(ReproStrategyTest, GoodKernelMustBeCleanOftenEnough) {
  EXPECT_EQ(reproduce(bad_kernel_fails, true), 0);
  EXPECT_THAT(pool_->each(&Trial::kernel), ElementsAre("bad", "good", "good", "good"));
}

TEST_F(ReproStrategyTest, SymptomOnTheGoodKernelExitsWith1) {
  EXPECT_EQ(reproduce([](const Trial&) { return timed_out(); }, true), 1);
  EXPECT_THAT(pool_->each(&Trial::kernel), ElementsAre("bad", "good"));
}

TEST_F(ReproStrategyTest, FixedRunsAlternateWhichKernelGoesFirst) {
  EXPECT_EQ(reproduce(bad_kernel_fails, true, 3, 4), 0);
  EXPECT_THAT(pool_->each(&Trial::kernel), ElementsAre("bad", "good", "good", "bad", "bad", "good"));
}

TEST_F(ReproStrategyTest, InfrastructureErrorsExitWith3) {
  EXPECT_EQ(reproduce([](const Trial&) { return infrastructure_error(); }, false), 3);
  EXPECT_EQ(pool_->trials().size(), 3U);
}

}  // namespace o2lab::repro_strategy_test
