// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_strategy.h"

#include <gmock/gmock.h>

#include "run/fake_worker_pool_for_test.h"

namespace o2lab::patch_strategy_test {

using testing::ElementsAre;
using testing::UnorderedElementsAre;

/// The kernel with N patches is named "N", and its copy with kprobes is named "probes".
class PatchStrategyTest : public StrategyTest {
 protected:
  PatchStrategyTest() {
    run_.repository = dir_.path();
    const fs::path image = dir_.path() / "build/image/default";
    fs::create_directories(image);
    write_file(image / "root.erofs", "");
    write_file(image / "image.json", "{}");
  }
  /// Returns the exit code. Two workers return their results out of order.
  std::optional<int> try_patches(size_t patches, const FakeWorkerPool::Script& script) {
    PatchStrategy::Options options;
    options.trials.patches = patches;
    options.cases = {&case_};
    answer_ = {};
    answer_.posted_patches.titles.assign(patches, "a patch");
    const auto build = [this](size_t count) {
      if (count == not_compiling_) fail(ErrorKind::kernel, "does not compile");
      return std::to_string(count);
    };
    PatchStrategy strategy(
        options, run_, {build, {}, LineProbes({}, {}), with_probes_}, PatchCache(dir_.path() / "cache"),
        [](const auto&, const auto&) { return true; }, answer_, stop_);
    FakeWorkerPool& pool = make_pool(script, {.workers = 2}, Order::newest_first);
    strategy.on_start(pool);
    return pool.run_to_end(strategy).code;
  }
  static CaseResult all_pass(const Trial&) { return passed(); }
  static CaseResult third_patch_breaks(const Trial& trial) {
    return trial.kernel >= "3" ? timed_out() : passed();
  }

  const RegisteredCase case_ = fake_case("Mount");
  RunOptions run_;
  PatchTestResult answer_;
  std::string with_probes_;
  std::optional<size_t> not_compiling_;
};

TEST_F(PatchStrategyTest, PassingCaseRunsOnceOnEachKernelAndItsBaseResultIsCached) {
  EXPECT_EQ(try_patches(1, all_pass), 0);
  EXPECT_THAT(pool_->each(&Trial::kernel), UnorderedElementsAre("0", "1"));
  EXPECT_EQ(try_patches(2, all_pass), 0);
  EXPECT_THAT(pool_->each(&Trial::kernel), ElementsAre("2"));
}

TEST_F(PatchStrategyTest, OnlyTheFirstRunUsesProbesAndRepetitionsBoot) {
  with_probes_ = "probes";
  EXPECT_EQ(try_patches(1, [](const Trial& trial) { return trial.kernel == "0" ? passed() : timed_out(); }),
            1);
  const std::vector<Trial>& trials = pool_->trials();
  ASSERT_GT(trials.size(), 2U);
  EXPECT_THAT((std::vector{trials[0].kernel, trials[1].kernel}), UnorderedElementsAre("0", "probes"));
  for (size_t i = 2; i < trials.size(); ++i) {
    EXPECT_NE(trials[i].kernel, "probes");
    EXPECT_TRUE(trials[i].is_independent);
  }
}

TEST_F(PatchStrategyTest, FindsThePatchThatBreaksTheCase) {
  EXPECT_EQ(try_patches(4, third_patch_breaks), 1);
  EXPECT_EQ(answer_.findings.first_suspect_patch, 3U);
  EXPECT_EQ(answer_.findings.last_suspect_patch, 3U);
}

TEST_F(PatchStrategyTest, KernelThatDoesNotCompileWidensTheBlame) {
  not_compiling_ = 2;
  EXPECT_EQ(try_patches(4, third_patch_breaks), 1);
  EXPECT_EQ(answer_.findings.first_suspect_patch, 2U);
  EXPECT_EQ(answer_.findings.last_suspect_patch, 3U);
}

}  // namespace o2lab::patch_strategy_test
