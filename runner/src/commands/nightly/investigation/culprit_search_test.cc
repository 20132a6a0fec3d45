// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/investigation/culprit_search.h"

#include <gmock/gmock.h>

#include <random>

namespace o2lab::culprit_search_test {

using testing::HasSubstr;

/// The commits are the letters a to q, each the parent of the next. `merge_` also merges the commits A to Q.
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
    for (char commit = bad == "Q" ? 'A' : good[0]; commit <= bad[0]; ++commit) out.emplace_back(1, commit);
    return out;
  }
  std::vector<std::string> parents_of(const std::string& commit) override {
    std::vector<std::string> out{std::string(1, static_cast<char>(commit[0] - 1))};
    if (commit == merge_) out.emplace_back("Q");
    return out;
  }
  std::set<std::string> rebased_copies(const std::string&, const std::string&) override { return copies_; }
  std::set<std::string> changed_patches(const std::string&, const std::string&) override { return changed_; }
  std::string title_of(const std::string& commit) override { return commit; }

  SearchStep run_with_bad(const std::string& commits, unsigned percent = 100) {
    return run([&](char commit) {
      return commits.find(commit) != std::string::npos && random_() % 100 < percent ? kTrialBad : kTrialGood;
    });
  }

  CulpritSearch search_;
  std::string merge_;
  std::set<std::string> copies_, changed_;
  std::mt19937 random_{1};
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
  constexpr int kSearches = 200;
  std::map<std::string, int> plain, old_race, merged;
  for (int i = 0; i < kSearches; ++i) {
    merge_.clear();
    ++plain[run_with_bad("mnopq", 25).culprit];
    ++old_race[run_with_bad("abcdefghijklmnopq", 25).culprit];
    merge_ = "m";
    ++merged[run_with_bad("OPQmnopq", 25).culprit];
  }
  EXPECT_GE(plain["commit m"], kSearches * 6 / 10);
  EXPECT_GE(merged["commit O"], kSearches * 6 / 10);
  EXPECT_GE(plain["commit m"] + plain[""], kSearches - 1);
  EXPECT_GE(merged["commit O"] + merged[""], kSearches - 1);
  EXPECT_GE(old_race[""], kSearches - 1);
}

TEST_F(SearchForCulprit, ConfirmsAMergeAgainstBothParents) {
  merge_ = "m";
  EXPECT_EQ(run_with_bad("mnopq").culprit, "commit m");
  for (const char* parent : {"l", "Q"}) EXPECT_GE(search_.count(parent, kTrialGood), 5) << parent;
  EXPECT_THAT(run_with_bad("ABCDEFGHIJKLMNOPQmnopq").remark, HasSubstr("merged branch"));
}

TEST_F(SearchForCulprit, StartsAtTheEndOfARebasedSeries) {
  copies_ = {"d", "e", "f", "g", "h", "i", "j", "k", "n", "o"};
  EXPECT_EQ(run_with_bad("efghijpq").culprit, "commit p");
  EXPECT_EQ(run_with_bad("bcdefghijpq").culprit, "commit p");
  EXPECT_EQ(run_with_bad("efghijlmnopq").culprit, "commit l");
  EXPECT_EQ(run_with_bad("cdefghijklmnopq").culprit, "commit c");
  EXPECT_THAT(run_with_bad("ijklmnopq").remark, HasSubstr("has this commit too"));
}

TEST_F(SearchForCulprit, StartsBeforeAnAmendedPatch) {
  for (char commit = 'b'; commit <= 'q'; ++commit) copies_.insert(std::string(1, commit));
  changed_ = {"o"};
  EXPECT_EQ(run_with_bad("cdefghijklmopq").culprit, "commit o");
}

TEST_F(SearchForCulprit, RareFailuresOfTheGoodKernelDoNotExcuseACertainOne) {
  search_.usual_rate = 0.3;
  search_.trials = {{kBadEnd, "FFFFFFFFFFFF"}, {kGoodEnd, "ppFppFppFppF"}};
  EXPECT_FALSE(next_search_step(search_, *this).is_on_good_kernel);
  search_.trials[kGoodEnd] = "FFpFF";
  EXPECT_TRUE(next_search_step(search_, *this).is_on_good_kernel);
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
  EXPECT_GE(search_.count(kGoodEnd, kTrialGood), 5);
  search_.bad.series.emplace_back("more.patch");
  EXPECT_TRUE(run(result_on).needs_patch_bisection);
}

}  // namespace o2lab::culprit_search_test
