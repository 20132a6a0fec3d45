// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/summary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "base/refusal_for_test.h"
#include "report/outcome.h"
#include "xfstests/test_verdict.h"
#include "xfstests/unpatched_comparison.h"

namespace o2lab {
namespace summary_test {

using testing::HasSubstr;

CaseResult passed(const std::string& number) {
  CaseResult result;
  result.suite = kXfstestsSuite;
  result.name = "o2cb/generic/" + number;
  result.dir = "cases/" + number;
  return result;
}

CaseResult failed(const std::string& number, const std::string& output = "bad\n", int status = 0) {
  CaseResult result = passed(number);
  result.verdict = Verdict::fail;
  result.failure = FailureClass::expectation;
  result.messages = xfstest_findings({.status = status, .output = output, .golden_output = "ok\n"});
  return result;
}

CaseResult skipped(const std::string& number, const std::string& reason) {
  CaseResult result = passed(number);
  result.verdict = Verdict::skip;
  result.messages = {{reason}};
  return result;
}

CaseResult timed_out(const std::string& number) {
  CaseResult result = failed(number);
  result.failure = FailureClass::timeout;
  result.messages = {time_limit_finding(60s, "")};
  return result;
}

bool is_known(const XfstestsBaseline& baseline, const CaseResult& result) {
  return is_failure_in_baseline(baseline, split_xfstest_name(result.name),
                                outcome_of_xfstest(result).value());
}

TEST(XfstestsBaseline, SurvivesItsFile) {
  const XfstestsBaseline baseline = outcomes_of_xfstests(
      {passed("001"), failed("002", "a\tb\n", 1), skipped("003", "no dax"), timed_out("004"),
       skipped("005", "interrupted"), skipped("006", kInterruptedByBudgetReason)});
  EXPECT_EQ(baseline.size(), 4U);
  EXPECT_EQ(parse_xfstests_baseline(format_xfstests_baseline(baseline, "Linux"), "file"), baseline);
}

TEST(XfstestsBaseline, APassDoesNotFixAnUnstableTest) {
  const XfstestsBaseline baseline = outcomes_of_xfstests({failed("001"), passed("001"), failed("002")});
  const auto change_of = [&](const CaseResult& result) {
    return change_from_baseline(baseline, split_xfstest_name(result.name),
                                outcome_of_xfstest(result).value());
  };
  EXPECT_EQ(change_of(passed("001")), XfstestChange::unknown);
  EXPECT_EQ(change_of(failed("001")), XfstestChange::none);
  EXPECT_EQ(change_of(failed("001", "worse\n")), XfstestChange::broken);
  EXPECT_EQ(change_of(passed("002")), XfstestChange::fixed);
}

TEST(XfstestsBaseline, TheNextBaselineKeepsAnUnstableTestUnlessItFailsDifferently) {
  const XfstestsBaseline baseline = outcomes_of_xfstests(
      {failed("001"), passed("001"), failed("002"), timed_out("002"), timed_out("003"), passed("003")});
  for (const CaseResult& result : {passed("001"), failed("001")})
    EXPECT_EQ(with_unstable_entries(outcomes_of_xfstests({result}), baseline).begin()->second,
              baseline.begin()->second);
  const XfstestsBaseline others =
      outcomes_of_xfstests({failed("001", "worse\n"), passed("002"), passed("003")});
  EXPECT_EQ(with_unstable_entries(others, baseline), others);
}

TEST(XfstestsBaseline, ExcusesOnlyTheSameFailure) {
  const XfstestsBaseline baseline = outcomes_of_xfstests({failed("001"), timed_out("002")});
  EXPECT_TRUE(is_known(baseline, failed("001")));
  EXPECT_FALSE(is_known(baseline, failed("001", "worse\n")));
  EXPECT_FALSE(is_known(baseline, failed("001", "bad\n", 1)));
  EXPECT_FALSE(is_known(baseline, failed("003")));
  EXPECT_FALSE(is_known(baseline, timed_out("001")));
  EXPECT_FALSE(is_known(baseline, timed_out("002")));
  CaseResult crashed = failed("001");
  crashed.messages.push_back({.text = "node 1: BUG in x", .kind = FindingKind::kernel_report});
  EXPECT_FALSE(is_known(baseline, crashed));
  const XfstestsBaseline any_output = parse_xfstests_baseline("o2cb\tgeneric/001\tfail\toutput\n", "file");
  EXPECT_TRUE(is_known(any_output, failed("001", "worse\n")));
  EXPECT_FALSE(is_known(any_output, crashed));
}

TEST(XfstestsBaseline, ExcusesOnlyTheSameExitStatus) {
  const XfstestsBaseline baseline = outcomes_of_xfstests({failed("001", "ok\n", 1)});
  EXPECT_TRUE(is_known(baseline, failed("001", "ok\n", 1)));
  EXPECT_FALSE(is_known(baseline, failed("001", "ok\n", 139)));
  const XfstestsBaseline released =
      parse_xfstests_baseline("o2cb\tgeneric/001\tfail\tstatus:e3b0c442\n", "file");
  EXPECT_TRUE(is_known(released, failed("001", "ok\n", 2)));
}

TEST(XfstestsBaseline, MistakesNameTheirLine) {
  for (const char* line : {"o2cb generic/002 pass", "o2cb\tgeneric/002\tfail", "o2cb\tgeneric/001\tskip"})
    EXPECT_THAT(input_error_of([&] {
                  parse_xfstests_baseline(std::string("o2cb\tgeneric/001\tpass\n") + line, "file");
                }),
                HasSubstr("file:2: "));
}

TEST(XfstestsSummary, PutsEachTestIntoOneGroup) {
  const XfstestsBaseline baseline =
      outcomes_of_xfstests({failed("001"), passed("002"), passed("003"), passed("004"), passed("005"),
                            passed("006"), failed("007"), passed("014"), failed("015")});
  EXPECT_EQ(xfstests_summary({passed("001"),
                              passed("001"),
                              failed("002"),
                              failed("002"),
                              failed("003"),
                              passed("003"),
                              failed("004"),
                              skipped("004", "interrupted"),
                              skipped("005", "no su"),
                              skipped("005", "no su"),
                              passed("006"),
                              failed("007"),
                              passed("008"),
                              failed("009"),
                              timed_out("010"),
                              skipped("011", "no dax"),
                              skipped("012", "no dax"),
                              skipped("013", "interrupted"),
                              timed_out("014"),
                              timed_out("014"),
                              failed("015", "worse\n"),
                              failed("015")},
                             baseline),
            R"(
Configuration o2cb: 15 tests
  Fixed: 1
    generic/001
  Broken: 2
    generic/002: output mismatch: line 1: expected "ok", got "bad"
    generic/014: over the time limit
  Unstable, with different outcomes in this run: 2
    generic/003: failed (output mismatch: line 1: expected "ok", got "bad"), then passed
    generic/015: failed (output mismatch: line 1: expected "ok", got "worse"), then failed (output mismatch: line 1: expected "ok", got "bad")
  Different from the baseline, but not rerun: 1
    generic/004: failed (output mismatch: line 1: expected "ok", got "bad")
  Newly skipped: 1
    generic/005: no su
  Unchanged: 1 pass, 1 fail
    generic/007
  No verdict in the baseline: 1 pass, 1 fail
    generic/009: output mismatch: line 1: expected "ok", got "bad"
    pass: generic/008
  Over the time limit: 1
    generic/010
  Not run: 3
      2 no dax
      1 interrupted
)");
}

CaseResult unpatched(CaseResult result) {
  result.flavour = "stock@none";
  return result;
}

using DueTests = std::map<XfstestName, unsigned>;

TEST(UnpatchedComparison, OnlyUnexplainedOutcomesNeedARun) {
  CaseResult known = failed("002"), with_symlinks = failed("003");
  known.expected = "a known bug";
  with_symlinks.name = "symlink/generic/003";
  const UnpatchedComparison comparison({passed("001"), known, with_symlinks, skipped("004", "no feature")},
                                       "stock@none");
  EXPECT_TRUE(comparison.due_tests().own == DueTests({{{"symlink", "generic/003"}, 1}}));
  EXPECT_TRUE(comparison.due_tests().unpatched ==
              DueTests({{{"o2cb", "generic/003"}, 0}, {{"o2cb", "generic/004"}, 0}}));
}

/// Runs all due tests after the failure `first`, and returns whether that failure is excused.
bool is_excused_after_runs(const CaseResult& first, const std::function<CaseResult()>& run_own,
                           const std::function<CaseResult()>& run_unpatched) {
  for (std::vector<CaseResult> results{first};;) {
    const UnpatchedComparison comparison(results, "stock@none");
    const DueXfstests due = comparison.due_tests();
    if (due == DueXfstests()) return comparison.fails_alike_unpatched(first);
    if (!due.own.empty()) results.push_back(run_own());
    if (!due.unpatched.empty()) results.push_back(unpatched(run_unpatched()));
  }
}

TEST(UnpatchedComparison, UnpatchedKernelMustShowAllSymptoms) {
  const auto is_excused = [](const CaseResult& own, const CaseResult& other) {
    return is_excused_after_runs(
        own, [&] { return own; }, [&] { return other; });
  };
  EXPECT_TRUE(is_excused(failed("001"), failed("001", "bad\n", 1)));
  EXPECT_TRUE(is_excused(timed_out("001"), timed_out("001")));
  EXPECT_FALSE(is_excused(failed("001", "bad\n", 1), failed("001")));
  EXPECT_FALSE(is_excused(failed("001"), failed("001", "worse\n")));
  EXPECT_FALSE(is_excused(failed("001"), timed_out("001")));
  EXPECT_FALSE(is_excused_after_runs(
      failed("001"), [] { return passed("001"); }, [] { return passed("001"); }));
}

TEST(UnpatchedComparison, FailureThatHasBecomeFrequentIsRarelyExcused) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  const CaseResult failure = failed("001"), pass = passed("001");
  const auto count_excused = [&](double unpatched_rate, double own_rate) {
    const auto run_with = [&](double rate) {
      return [&, rate] { return std::bernoulli_distribution(rate)(random) ? failure : pass; };
    };
    int out = 0;
    for (int i = 0; i < 50; ++i)
      out += is_excused_after_runs(failure, run_with(own_rate), run_with(unpatched_rate)) ? 1 : 0;
    RecordProperty(fmt::format("excused_{}_{}", unpatched_rate, own_rate), out);
    return out;
  };
  EXPECT_LE(count_excused(0.3, 1), 6);
  EXPECT_GE(count_excused(0.3, 0.3), 44);
}

TEST(UnpatchedComparison, SkipIsNewOnlyIfTheUnpatchedKernelRunsTheTest) {
  const UnpatchedComparison comparison(
      {skipped("001", "a"), skipped("002", "a"), skipped("003", "a"), unpatched(skipped("001", "a")),
       unpatched(passed("002")), unpatched(timed_out("003"))},
      "stock@none");
  EXPECT_THAT(newly_skipped_xfstests(comparison.own_results(), comparison.outcomes()),
              testing::ElementsAre("o2cb/generic/002", "o2cb/generic/003"));
}

}  // namespace summary_test
}  // namespace o2lab
