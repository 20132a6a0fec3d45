// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_strategy.h"

#include <gmock/gmock.h>

#include "run/fake_worker_pool_for_test.h"

namespace o2lab::patch_strategy_test {

using testing::ElementsAre;
using testing::HasSubstr;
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
    PatchStrategy::Options options = options_;
    options.trials.patches = patches;
    options.cases.push_back(&case_);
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
    strategy.run(pool);
    return pool.run_to_end(strategy).code;
  }
  static CaseResult all_pass(const Trial&) { return passed(); }
  static CaseResult third_patch_breaks(const Trial& trial) {
    return trial.kernel >= "3" ? timed_out() : passed();
  }

  /// The kernels with lockdep are named "lockdep N".
  void plan_lockdep(bool is_cached) {
    options_.cases = {&late_case_};
    options_.first_cases = std::set{case_.full_name()};
    options_.lockdep = {{&case_}, is_cached, [this](size_t count) {
                          ++lockdep_builds_;
                          return fmt::format("lockdep {}", count);
                        }};
  }
  bool is_last_trial_under_lockdep() const { return pool_->trials().back().kernel.starts_with("lockdep"); }

  const RegisteredCase case_ = fake_case("Mount"), late_case_ = fake_case("Late");
  PatchStrategy::Options options_;
  int lockdep_builds_ = 0;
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

TEST_F(PatchStrategyTest, LockdepComesLastUnlessItsKernelIsCached) {
  for (const bool is_cached : {false, true}) {
    plan_lockdep(is_cached);
    EXPECT_EQ(try_patches(1, all_pass), 0);
    EXPECT_EQ(pool_->trials().front().test, case_.full_name());
    EXPECT_EQ(is_last_trial_under_lockdep(), !is_cached);
    EXPECT_THAT(format_patch_summary(answer_), HasSubstr("1 case ran under lockdep."));
  }
}

TEST_F(PatchStrategyTest, CachedLockdepComesLastIfNoCasePrecedesTheSweep) {
  plan_lockdep(true);
  options_.first_cases->clear();
  EXPECT_EQ(try_patches(1, all_pass), 0);
  EXPECT_TRUE(is_last_trial_under_lockdep());
}

TEST_F(PatchStrategyTest, ReportOfLockdepCountsOnlyIfTheBaseLacksIt) {
  plan_lockdep(false);
  options_.args_to_try_case = {"try", "--cases"};
  EXPECT_EQ(
      try_patches(1, [](const Trial& trial) { return trial.kernel == "lockdep 1" ? timed_out() : passed(); }),
      1);
  EXPECT_THAT(answer_.reproducer, ElementsAre(HasSubstr("try --lockdep --cases " + case_.full_name())));
  EXPECT_EQ(
      try_patches(
          1, [](const Trial& trial) { return trial.kernel.starts_with("lockdep") ? timed_out() : passed(); }),
      0);
}

TEST_F(PatchStrategyTest, FailureWithTheFixesCountsOnlyIfTheBaseWithTheFixesLacksIt) {
  options_.fixes = {{&case_},
                    [] { return std::set<std::string>{"0091"}; },
                    [](size_t count) { return fmt::format("fixes {}", count); }};
  options_.args_to_try_case = {"try", "--cases"};
  EXPECT_EQ(try_patches(1, [](const Trial& one) { return one.kernel == "fixes 1" ? timed_out() : passed(); }),
            1);
  EXPECT_THAT(answer_.reproducer, ElementsAre(HasSubstr("try --fixes --cases " + case_.full_name())));
  EXPECT_EQ(try_patches(
                1, [](const Trial& one) { return one.kernel.starts_with("fixes") ? timed_out() : passed(); }),
            0);
  EXPECT_EQ(try_patches(1, all_pass), 0);
  EXPECT_THAT(format_patch_summary(answer_), HasSubstr("1 case ran with the lab's fixes, except 1 of them."));
}

TEST_F(PatchStrategyTest, FailedBuildWithTheFixesIsNotBlamedOnThePatch) {
  options_.fixes = {{&case_},
                    []() -> std::set<std::string> { throw Error(ErrorKind::kernel, "file.c:1: error"); }};
  EXPECT_EQ(try_patches(1, all_pass), 0);
  EXPECT_THAT(format_patch_summary(answer_), HasSubstr("No case ran with the lab's fixes"));
  options_.fixes.is_required = true;
  EXPECT_EQ(try_patches(1, all_pass), 4);
}

TEST_F(PatchStrategyTest, RegressionOrShortBudgetAvoidsTheBuildWithLockdep) {
  plan_lockdep(false);
  EXPECT_EQ(try_patches(3, third_patch_breaks), 1);
  options_.budget_end = HostClock::now();
  EXPECT_EQ(try_patches(1, all_pass), 0);
  EXPECT_THAT(format_patch_summary(answer_), HasSubstr("No case ran under lockdep: --budget is too short"));
  EXPECT_EQ(lockdep_builds_, 0);
  options_.lockdep.is_required = true;
  EXPECT_EQ(try_patches(1, all_pass), 4);
}

TEST_F(PatchStrategyTest, FailedBuildWithLockdepCountsUnlessTheBaseDoesNotCompile) {
  const auto code_after = [this](size_t broken, ErrorKind kind) {
    plan_lockdep(false);
    options_.lockdep.build = [=](size_t count) -> std::string {
      if (count == broken) throw Error(kind, "dlm.c:1: error");
      return "lockdep";
    };
    return try_patches(1, all_pass);
  };
  EXPECT_EQ(code_after(0, ErrorKind::kernel), 0);
  EXPECT_EQ(code_after(1, ErrorKind::kernel), 2);
  EXPECT_EQ(code_after(0, ErrorKind::infra), 3);
}

}  // namespace o2lab::patch_strategy_test
