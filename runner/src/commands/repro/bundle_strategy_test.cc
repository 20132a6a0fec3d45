// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/bundle_strategy.h"

#include <gmock/gmock.h>

#include "run/fake_worker_pool_for_test.h"

namespace o2lab::bundle_strategy_test {

class BundleStrategyTest : public StrategyTest {
 protected:
  /// Allows five runs of a bundle that recorded timed_out().
  Strategy::Conclusion reproduce(const FakeWorkerPool::Script& script) {
    BundledCase bundled;
    bundled.name = "Fake.Mount";
    bundled.kernel = "debug";
    bundled.failure = signature_of(timed_out());
    const RunOptions options;
    BundleStrategy strategy(bundled, options, 5);
    return make_pool(script).run_to_end(strategy);
  }
};

TEST_F(BundleStrategyTest, RunsOnTheKernelOfTheBundleUntilTheSameFailure) {
  const Strategy::Conclusion conclusion = reproduce([](const Trial& trial) {
    return trial.repetition == 0 ? passed() : trial.repetition == 1 ? kernel_warning() : timed_out();
  });
  EXPECT_EQ(conclusion.code, 0);
  EXPECT_TRUE(conclusion.code_is_final);
  EXPECT_THAT(pool_->each(&Trial::repetition), testing::ElementsAre(0, 1, 2));
  EXPECT_THAT(pool_->each(&Trial::kernel), testing::Each("debug"));
}

TEST_F(BundleStrategyTest, ExitsWith1AfterTheMaximumNumberOfRuns) {
  const Strategy::Conclusion conclusion = reproduce([](const Trial&) { return passed(); });
  EXPECT_EQ(conclusion.code, 1);
  EXPECT_FALSE(conclusion.code_is_final);
  EXPECT_EQ(pool_->trials().size(), 5U);
}

TEST_F(BundleStrategyTest, InfrastructureErrorsExitWith3) {
  EXPECT_EQ(reproduce([](const Trial&) { return infrastructure_error(); }).code, 3);
  EXPECT_EQ(pool_->trials().size(), 3U);
}

}  // namespace o2lab::bundle_strategy_test
