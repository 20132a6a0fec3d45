// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/finding_comparison.h"

#include <gmock/gmock.h>

#include "judge/results_for_test.h"

namespace o2lab::finding_comparison_test {

using testing::ElementsAre;

TEST(FindingComparison, DetectsAnExtraFindingIfBothKernelsAlwaysFail) {
  FindingComparison comparison({.a = "new", .b = "old"});
  for (int pair = 0; pair < 5; ++pair) {
    comparison.add(0, pair, recorded("A.a", [](CaseRecord& record) {
                     record_warning(record);
                     record_kasan(record);
                   }));
    comparison.add(1, pair, recorded("A.a", record_warning));
  }
  EXPECT_FALSE(comparison.tallies().front().rates_differ_significantly) << "both fail in every run";
  EXPECT_TRUE(comparison.tallies().back().significantly_more_on(0));
  EXPECT_THAT(finding_difference_lines({{"A.a", comparison}}, {"new", "old"}),
              ElementsAre("A.a only on new (5 of 5 runs): KASAN: slab-use-after-free Write in dlm_put_lkb"));
}

TEST(FindingComparison, RetriedAttemptIsReportedButIsNotEvidence) {
  FindingComparison comparison({.a = "new", .b = "old"});
  for (int pair = 0; pair < 9; ++pair) {
    comparison.add(0, pair, recorded("A.a"));
    comparison.add(1, pair, passed_after("A.a", record_hung_task));
  }
  EXPECT_FALSE(comparison.tallies().back().rates_differ_significantly);
  EXPECT_THAT(finding_difference_lines({{"A.a", comparison}}, {"new", "old"}),
              ElementsAre("A.a only on old (9 retried attempts): hung task: cp in ocfs2_cluster_lock"));
}

TEST(KernelComparison, KernelWithoutAVerdictDoesNotCountAsPassing) {
  const auto exit_code_with = [](Verdict on_new) {
    std::vector<CaseResult> results(2, recorded("A.a"));
    results.resize(4, recorded("B.b"));
    results[0].flavour = results[2].flavour = "old";
    results[1].flavour = results[3].flavour = "new";
    results[2].verdict = results[3].verdict = Verdict::skip;
    results[1].verdict = on_new;
    return exit_code_when_kernels_do_not_differ(results);
  };
  EXPECT_EQ(exit_code_with(Verdict::pass), 0);
  EXPECT_EQ(exit_code_with(Verdict::error), 3);
  EXPECT_EQ(exit_code_with(Verdict::skip), 4);
}

}  // namespace o2lab::finding_comparison_test
