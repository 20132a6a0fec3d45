// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/omission_strategy.h"

#include <gmock/gmock.h>

#include "report/outcome.h"
#include "run/fake_worker_pool_for_test.h"

namespace o2lab::omission_strategy_test {

class OmissionStrategyTest : public StrategyTest {
 protected:
  /// The case omits the steps a and b. Returns the last line of the run.
  std::string verify(const FakeWorkerPool::Script& script, int max_trials = 1) {
    const ExpectedFailures none;
    OmissionStrategy strategy({"Fake.Calls"}, none, max_trials);
    return make_pool([&](const Trial& trial) {
             CaseResult result = script(trial);
             for (const std::string step : {"a", "b"})
               if (reaches_steps_ || trial.restored_step.empty())
                 result.add_metric(std::string(kOmittedStepPrefix) + step, 1);
             return result;
           })
        .run_to_end(strategy)
        .text;
  }

  bool reaches_steps_ = true;
};

TEST_F(OmissionStrategyTest, PassesIfEachOmittedStepFails) {
  EXPECT_EQ(verify([](const Trial& trial) { return trial.restored_step.empty() ? passed() : timed_out(); }),
            "omitted steps: 2 fail, 0 pass, 0 have no verdict\n");
  EXPECT_EQ(exit_code_of(pool_->result()), 0);
}

TEST_F(OmissionStrategyTest, ReportsAStepThatPassesInAllItsTrials) {
  verify(
      [](const Trial& trial) {
        return trial.restored_step == "a" && trial.side == 1 ? timed_out() : passed();
      },
      3);
  EXPECT_THAT(pool_->each(&Trial::restored_step), testing::ElementsAre("", "a", "b", "a", "b", "b"));
  EXPECT_THAT(pool_->result().cases.back().reason(), testing::EndsWith("passes on this kernel: b"));
  EXPECT_EQ(exit_code_of(pool_->result()), 1);
}

TEST_F(OmissionStrategyTest, ACaseThatFailsAnywayConfirmsNoOmission) {
  EXPECT_EQ(verify([](const Trial&) { return timed_out(); }),
            "omitted steps: 0 fail, 0 pass, 2 have no verdict\n");
}

TEST_F(OmissionStrategyTest, AFailureBeforeTheStepConfirmsNoOmission) {
  reaches_steps_ = false;
  EXPECT_THAT(verify([](const Trial& trial) { return trial.restored_step.empty() ? passed() : timed_out(); }),
              testing::HasSubstr("2 have no verdict"));
  EXPECT_EQ(exit_code_of(pool_->result()), 1);
}

}  // namespace o2lab::omission_strategy_test
