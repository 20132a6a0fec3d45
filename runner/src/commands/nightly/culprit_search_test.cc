// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/culprit_search.h"

#include <gmock/gmock.h>

#include <random>

namespace o2lab::culprit_search_test {

using testing::HasSubstr;

/// The commits are the letters a to q, each the parent of the next.
class SearchForCulprit : public testing::Test, protected CommitGraph {
 protected:
  SearchForCulprit() {
    search_.good.hash = search_.good.commit = "a";
    search_.bad.hash = search_.bad.commit = "q";
  }
  SearchStep run(const std::function<char(char commit)>& result_on) {
    search_.trials = {{kBadEnd, {kTrialBad}}};
    for (;;) {
      SearchStep step = next_search_step(search_, *this);
      if (step.kernel.empty()) return step;
      search_.trials[step.kernel] += result_on(step.kernel == kGoodEnd  ? 'a'
                                               : step.kernel == kBadEnd ? 'q'
                                                                        : step.kernel[0]);
    }
  }
  std::vector<std::string> first_parent_chain(const std::string& good, const std::string& bad) override {
    std::vector<std::string> out;
    for (char commit = good[0]; commit <= bad[0]; ++commit) out.emplace_back(1, commit);
    return out;
  }
  std::vector<std::string> parents_of(const std::string&) override { return {}; }
  std::string title_of(const std::string& commit) override { return commit; }

  CulpritSearch search_;
};

TEST_F(SearchForCulprit, FindsEachCommit) {
  for (char culprit = 'b'; culprit <= 'q'; ++culprit)
    EXPECT_EQ(run([&](char commit) { return commit >= culprit ? kTrialBad : kTrialGood; }).culprit,
              std::string("commit ") + culprit);
}

TEST_F(SearchForCulprit, RunsRepeatedTrialsInParallel) {
  search_.trials = {{kBadEnd, "FpppFFF"}};
  ASSERT_EQ(next_search_step(search_, *this).kernel, kGoodEnd);
  EXPECT_EQ(trials_expected_on(kGoodEnd, search_, *this, {}, 33), 8);
  EXPECT_EQ(trials_expected_on(kGoodEnd, search_, *this, {}, 3), 3);
}

TEST_F(SearchForCulprit, NamesARangeNextToACommitThatDoesNotBuild) {
  EXPECT_EQ(run([](char commit) {
              return commit == 'f' ? kTrialUnbuildable : commit > 'f' ? kTrialBad : kTrialGood;
            }).culprit,
            "one of the 2 commits e..g");
}

TEST_F(SearchForCulprit, RarelyBlamesTheWrongCommitForARace) {
  std::mt19937 random(1);
  std::map<std::string, int> culprits, for_old_race;
  for (int i = 0; i < 100; ++i) {
    ++culprits[run([&](char commit) {
                 return commit >= 'h' && random() % 2 == 0 ? kTrialBad : kTrialGood;
               }).culprit];
    ++for_old_race[run([&](char) { return random() % 2 == 0 ? kTrialBad : kTrialGood; }).culprit];
  }
  EXPECT_GE(culprits["commit h"], 90);
  EXPECT_GE(culprits["commit h"] + culprits[""], 97);
  EXPECT_GE(for_old_race[""], 97);
}

TEST_F(SearchForCulprit, BlamesNoCommitIfTheEndsDoNotDiffer) {
  EXPECT_TRUE(run([](char) { return kTrialBad; }).is_on_good_kernel);
  EXPECT_THAT(run([](char) { return kTrialGood; }).remark, HasSubstr("too rare"));
  EXPECT_THAT(run([](char) { return kTrialInconclusive; }).remark, HasSubstr("no verdict"));
}

TEST_F(SearchForCulprit, ComparesThePatchesOfOneSource) {
  const auto result_on = [](char commit) { return commit == 'q' ? kTrialBad : kTrialGood; };
  search_.good.commit = search_.bad.commit = "";
  search_.bad.series = {"mine.patch"};
  EXPECT_EQ(run(result_on).culprit, "patch mine.patch");
  search_.bad.series.emplace_back("more.patch");
  EXPECT_TRUE(run(result_on).needs_patch_bisection);
}

}  // namespace o2lab::culprit_search_test
