// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/against_strategy.h"

#include <gmock/gmock.h>

#include "report/formats/json.h"
#include "run/fake_worker_pool_for_test.h"

namespace o2lab::against_strategy_test {

class AgainstStrategyTest : public StrategyTest {
 protected:
  AgainstStrategyTest() {
    options_.run.repository = options_.run.results_dir = dir_.path();
    options_.run.flavour = "stock";
    options_.against = "debian";
    options_.repeat = 12;
  }
  /// Returns the exit code. With several workers, the results arrive out of order.
  std::optional<int> compare_kernels(const FakeWorkerPool::Script& script, int workers = 1) {
    AgainstStrategy strategy(options_, {&case_}, "Debian", workers);
    return make_pool(script, {.workers = workers}, Order::newest_first).run_to_end(strategy).code;
  }
  static CaseResult debian_fails(const Trial& trial) {
    return trial.kernel == "debian" ? timed_out() : passed();
  }

  const RegisteredCase case_ = fake_case("Mount");
  RunArguments options_;
};

TEST_F(AgainstStrategyTest, RunsPairsWithOneSeedOnBothKernelsInRandomOrder) {
  EXPECT_EQ(compare_kernels([](const Trial&) { return passed(); }, 3), 0);
  const std::vector<Trial>& trials = pool_->trials();
  ASSERT_EQ(trials.size(), 24U);
  std::set<std::string> first_kernels;
  for (size_t i = 0; i < trials.size(); i += 2) {
    EXPECT_EQ(trials[i].repetition, i / 2);
    EXPECT_EQ(trials[i + 1].repetition, i / 2);
    EXPECT_NE(trials[i].kernel, trials[i + 1].kernel);
    first_kernels.insert(trials[i].kernel);
  }
  EXPECT_THAT(first_kernels, testing::ElementsAre("debian", "stock"));
  EXPECT_THAT(pool_->each(&Trial::is_independent), testing::Each(true));
}

TEST_F(AgainstStrategyTest, DifferenceExitsWith1EvenIfResultsArriveOutOfOrder) {
  EXPECT_EQ(compare_kernels(debian_fails, 3), 1);
  EXPECT_EQ(pool_->result().kernel.flavour, "stock against debian");
}

TEST_F(AgainstStrategyTest, UntilConfidentStopsAtAClearDifference) {
  options_.repeat = 400;
  options_.until_confident = 0.95;
  EXPECT_EQ(compare_kernels(debian_fails), 1);
  EXPECT_LT(pool_->trials().size(), 60U);
}

TEST_F(AgainstStrategyTest, GrownCostIsTheHeadlineAndKeepsTheExitCode) {
  options_.repeat = 1;
  const auto writes_more_on_stock = [](const Trial& trial) {
    CaseResult result = passed();
    result.add_metric(kDiskWritesPerOp.key, trial.kernel == "stock" ? 6 : 1);
    return result;
  };
  EXPECT_EQ(compare_kernels(writes_more_on_stock), 0);
  const nlohmann::json results = nlohmann::json::parse(results_json(pool_->result()));
  EXPECT_EQ(results.at("statistics").at("answer").at(0),
            "Fake.Mount costs more on patched: 6.00 disk writes per operation instead of 1.00");
  EXPECT_EQ(results.at("costs").at(0).at("grown"), true);
}

TEST_F(AgainstStrategyTest, UnchangedCostsSayWhatWasCompared) {
  options_.repeat = 1;
  compare_kernels([](const Trial&) {
    CaseResult result = passed();
    result.add_metric(kDiskWritesPerOp.key, 1);
    return result;
  });
  const std::string answer = pool_->result().statistics.at("answer").dump();
  EXPECT_THAT(answer, testing::HasSubstr("No count per operation has grown on patched in 1 case that"));
  EXPECT_THAT(answer, testing::HasSubstr("--repeat 5"));
}

TEST_F(AgainstStrategyTest, NoVerdictAtAllExitsWith4) {
  options_.repeat = 2;
  EXPECT_EQ(compare_kernels([](const Trial&) { return infrastructure_error(); }), 4);
}

}  // namespace o2lab::against_strategy_test
