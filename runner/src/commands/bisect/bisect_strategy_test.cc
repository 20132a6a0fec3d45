// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bisect/bisect_strategy.h"

#include <gmock/gmock.h>

#include "run/fake_worker_pool_for_test.h"

namespace o2lab::bisect_strategy_test {

using testing::HasSubstr;

/// The series has the patches p1 to p8. The kernel with N patches is named "N".
class BisectStrategyTest : public StrategyTest {
 protected:
  BisectStrategyTest() {
    request_.case_name = case_.full_name();
    request_.max_patches = 8;
    request_.max_passes_at_bad_end = 6;
    fs::create_directories(run_dir_);
  }
  /// Returns the exit code.
  std::optional<int> bisect(const std::function<bool(int patches)>& fails,
                            const std::optional<BisectRecord>& resumed = {}) {
    std::vector<SeriesPatch> patches;
    for (int number = 1; number <= 8; ++number) patches.push_back({fmt::format("p{}", number), ""});
    const auto build = [this](size_t count, std::FILE*) {
      builds_.push_back(count);
      if (count == not_compiling_) fail(ErrorKind::kernel, "does not compile");
      return StepKernel{"lab", std::to_string(count), 1};
    };
    BisectStrategy strategy(case_, {"series", patches}, resumed.value_or(BisectRecord(run_dir_, request_)),
                            build, options_, run_dir_, stop_);
    const auto script = [&](const Trial& trial) {
      return fails(std::stoi(trial.kernel)) ? timed_out() : passed();
    };
    return make_pool(script).run_to_end(strategy).code;
  }
  std::string result_line() { return pool_->result().answers.at(0); }
  static bool fails_from_p5(int patches) { return patches >= 5; }

  const RegisteredCase case_ = fake_case("Mount");
  BisectRequest request_;
  RunOptions options_;
  std::optional<size_t> not_compiling_;
  std::vector<size_t> builds_;
};

TEST_F(BisectStrategyTest, ConfirmsTheBadEndThenFindsThePatch) {
  EXPECT_EQ(bisect(fails_from_p5), 0);
  EXPECT_THAT(result_line(), HasSubstr("Fake.Mount: p5 introduced the failure"));
  const std::vector<std::string> kernels = pool_->each(&Trial::kernel);
  ASSERT_GT(kernels.size(), 3U);
  EXPECT_THAT(std::vector(kernels.begin(), kernels.begin() + 3), testing::Each("8"));
  EXPECT_EQ(std::set(builds_.begin(), builds_.end()).size(), builds_.size()) << "no step is built twice";
}

TEST_F(BisectStrategyTest, SearchForAFixStartsWithoutPatches) {
  request_.searches_for_fix = true;
  EXPECT_EQ(bisect([](int patches) { return patches < 3; }), 0);
  EXPECT_EQ(pool_->trials().at(0).kernel, "0");
  EXPECT_THAT(result_line(), HasSubstr("p3 fixed the failure"));
}

TEST_F(BisectStrategyTest, StepThatDoesNotCompileWidensTheResult) {
  not_compiling_ = 4;
  EXPECT_EQ(bisect(fails_from_p5), 0);
  EXPECT_THAT(result_line(), HasSubstr("one of the 2 patches p4 to p5"));
}

TEST_F(BisectStrategyTest, BadEndThatDoesNotCompileExitsWith125) {
  not_compiling_ = 8;
  EXPECT_EQ(bisect(fails_from_p5), 125);
  EXPECT_TRUE(pool_->trials().empty());
}

TEST_F(BisectStrategyTest, GivesUpIfTheBadEndNeverFails) {
  EXPECT_EQ(bisect([](int) { return false; }), 1);
  EXPECT_EQ(pool_->each(&Trial::kernel), std::vector<std::string>(6, "8"));
}

TEST_F(BisectStrategyTest, ResumingACompleteBisectionRunsNothing) {
  bisect(fails_from_p5);
  const std::string first = result_line();
  EXPECT_EQ(bisect(fails_from_p5, BisectRecord::read(run_dir_)), 0);
  EXPECT_TRUE(pool_->trials().empty());
  EXPECT_EQ(result_line(), first);
}

}  // namespace o2lab::bisect_strategy_test
