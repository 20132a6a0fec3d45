// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/new_findings.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

namespace o2lab::new_findings_test {

enum class Kernels { same, changing };

/// Each letter is a run: p passed, T and U timed out, D lost data, B both, O timed out in an older release, K
/// failed by a known bug, L by that bug with another finding, E like K but accepted, a avoided that bug. The
/// latest results follow the '|'.
FindingStanding classify(const std::string& letters, Kernels kernels = Kernels::changing,
                         const NoveltyContext& context = {}) {
  std::deque<StoredCase> all;
  CaseResults earlier, latest;
  for (size_t i = 0; i < letters.size(); ++i) {
    const char letter = letters[i];
    if (letter == '|') continue;
    StoredCase& one = all.emplace_back();
    one.name = "A.B";
    one.run_id = std::to_string(i);
    one.kernel_hash = kernels == Kernels::same ? "k" : one.run_id;
    one.verdict = letter == 'p' || letter == 'a' ? "pass" : "fail";
    one.has_details = letter != 'O';
    one.reason = letter == 'D' ? "lost" : "waited";
    if (letter == 'T' || letter == 'B' || letter == 'K' || letter == 'E')
      one.findings.push_back({{FindingKind::timeout, "", "waited"}, "waited"});
    if (letter == 'D' || letter == 'B')
      one.findings.push_back({{FindingKind::audit, "", "lost"}, "lost", true});
    if (letter == 'U' || letter == 'L')
      one.findings.push_back({{FindingKind::timeout, "", "other"}, "other"});
    one.is_accepted = letter == 'E';
    if (letter == 'K' || letter == 'L' || letter == 'E') one.expected_failure_reason = "known";
    if (letter == 'K' || letter == 'a') one.known_bugs["bug"] = letter == 'K' ? "excused" : "avoided";
    if (letter == 'L') one.known_bugs["bug"] = "excused";
    (i < letters.find('|') ? earlier : latest).push_back(&one);
  }
  std::vector<FindingStanding> out = classify_findings(earlier, latest, context);
  std::ranges::stable_sort(
      out, {}, [](const FindingStanding& one) { return std::pair(one.novelty, !one.needs_comparison); });
  return out.at(0);
}

NoveltyContext with_rate(double rate) {
  return {[rate](const std::string&) { return BugRate{"A.B", rate}; }};
}

TEST(NewFindings, AnotherFindingOfAFailingCaseIsNew) {
  for (const char* letters : {"pp|D", "pT|D", "pTppp|D", "pTT|B", "pO|D", "KK|B"}) {
    EXPECT_EQ(classify(letters).novelty, Novelty::is_new) << letters;
    EXPECT_EQ(classify(letters).finding.summary, "lost") << letters;
  }
  EXPECT_EQ(classify("pTT|B").last_good_run_id, "2");
  for (const char* letters : {"pT|T", "pO|T", "pB|D"})
    EXPECT_EQ(classify(letters).novelty, Novelty::continuing) << letters;
}

TEST(NewFindings, LostDataIsNeverFlaky) {
  EXPECT_EQ(classify("pTpTp|T", Kernels::same).novelty, Novelty::flaky);
  EXPECT_EQ(classify("pDpDp|D", Kernels::same).novelty, Novelty::is_new);
  EXPECT_EQ(classify("pDpD|Dp", Kernels::same).novelty, Novelty::continuing);
}

/// Classifies a finding that occurs in every second run on one kernel, from the result of a case.
Novelty novelty_of_intermittent(const Finding& finding, const std::string& report_kind = "") {
  CaseResult result;
  result.verdict = Verdict::fail;
  result.messages = {finding};
  result.kernel_reports.push_back({1, {}, report_kind, finding.seen, ""});
  std::deque<StoredCase> all(6);
  CaseResults earlier;
  for (StoredCase& one : all) {
    one.run_id = std::to_string(earlier.size());
    one.kernel_hash = "k";
    one.verdict = earlier.size() % 2 == 0 ? "pass" : "fail";
    if (one.failed()) one.findings = findings_to_store(result);
    earlier.push_back(&one);
  }
  earlier.pop_back();
  return classify_findings(earlier, {&all.back()}).at(0).novelty;
}

TEST(NewFindings, FailedCheckOfAnyOriginIsNeverFlaky) {
  constexpr FindingKind kCheck = FindingKind::check;
  for (const Finding& finding :
       {Finding{.text = "Expected equality of these values:", .file = "a.cc", .line = 7, .kind = kCheck},
        Finding{.text = "cmp failed", .file = "a.sh", .line = 7, .kind = kCheck, .expected = "success"},
        Finding{.text = "output mismatch", .kind = kCheck}})
    EXPECT_EQ(novelty_of_intermittent(finding), Novelty::is_new) << finding.text;
  EXPECT_EQ(novelty_of_intermittent({.text = "waited", .kind = FindingKind::timeout}), Novelty::flaky);
}

TEST(NewFindings, FileSystemErrorIsNeverFlaky) {
  const Finding report{.text = "node 1: title", .kind = FindingKind::kernel_report, .seen = "title"};
  EXPECT_EQ(novelty_of_intermittent(report, "ocfs2_error"), Novelty::is_new);
  EXPECT_EQ(novelty_of_intermittent(report, "hung_task"), Novelty::flaky);
}

TEST(NewFindings, RareLossOfDataThatBecomesCertainIsNew) {
  EXPECT_TRUE(classify("ppDppppD|D", Kernels::same).needs_rerun);
  EXPECT_EQ(classify("ppDppppD|DDD", Kernels::same).novelty, Novelty::is_new);
}

TEST(NewFindings, FindingThatWasFixedAndReturnsIsNew) {
  for (const char* letters : {"pppTpppp|T", "pTTTpTTTp|T"})
    EXPECT_EQ(classify(letters).novelty, Novelty::is_new) << letters;
}

TEST(NewFindings, RerunsTellAFlakyFailureFromARegression) {
  EXPECT_TRUE(classify("ppTppppTpp|T").needs_rerun);
  EXPECT_EQ(classify("ppTppppTpp|Tp").novelty, Novelty::flaky);
  EXPECT_FALSE(classify("ppTppppTpp|Tp").needs_rerun);
  EXPECT_TRUE(classify("ppTppppTpp|TT").needs_rerun);
  EXPECT_EQ(classify("ppTppppTpp|TTT").novelty, Novelty::is_new);
  EXPECT_FALSE(classify("ppTppppTpp|TTT").needs_rerun);
  EXPECT_EQ(classify("ppTppppTppTTT|T").novelty, Novelty::continuing);
  EXPECT_EQ(classify("ppTppppTppTTTTTTTTp|TTT").novelty, Novelty::is_new)
      << "a regression is not the usual rate";
}

TEST(NewFindings, KnownBugIsNewUnlessItsRateExplainsTheAbsence) {
  const auto novelty = [](const char* letters, double rate) {
    return classify(letters, Kernels::changing, with_rate(rate)).novelty;
  };
  EXPECT_EQ(novelty("|K", 1), Novelty::known);
  EXPECT_EQ(novelty("KK|K", 1), Novelty::known);
  EXPECT_EQ(novelty("p|K", 1), Novelty::is_new);
  EXPECT_EQ(novelty("KKp|K", 1), Novelty::is_new);
  EXPECT_EQ(novelty("pK|K", 1), Novelty::continuing);
  EXPECT_EQ(novelty("pp|K", 0.8), Novelty::known);
  EXPECT_EQ(novelty("ppp|K", 0.8), Novelty::is_new);
  EXPECT_EQ(classify("ppp|K", Kernels::same).novelty, Novelty::known);
}

TEST(NewFindings, ReturnedBugContinuesInAnyCaseUntilItIsAccepted) {
  EXPECT_EQ(classify("ppKK|K", Kernels::changing, {.shown_bugs = {{"3", "bug"}}}).novelty,
            Novelty::continuing);
  for (const char* letters : {"ppK|E", "ppT|E", "ppE|E", "ppTK|K"}) {
    EXPECT_EQ(classify(letters).novelty, Novelty::known) << letters;
    EXPECT_FALSE(classify(letters).needs_comparison) << letters;
  }
}

TEST(NewFindings, ExcusedFindingThatAppearsChangesOrRisesIsComparedWithTheEarlierKernel) {
  for (const char* letters : {"pp|K", "KK|L", "Kppp|K", "ppKpppppKpKK|K"}) {
    EXPECT_TRUE(classify(letters, Kernels::changing, with_rate(0.2)).needs_comparison) << letters;
    EXPECT_FALSE(classify(letters, Kernels::same).needs_comparison) << letters;
    EXPECT_EQ(classify(letters, Kernels::same).novelty, Novelty::known) << letters;
  }
  for (const char* letters : {"|K", "KK|K", "KpKp|K", "KLKL|K"})
    EXPECT_FALSE(classify(letters, Kernels::changing, with_rate(0.2)).needs_comparison) << letters;
}

TEST(NewFindings, WithoutRerunsASpreadOrChangeIsNewOnceItsOrderIsImprobable) {
  const NoveltyContext context{.shown_bugs = {{"4", "bug"}}};
  EXPECT_EQ(classify("pppppKK|K", Kernels::changing, context).novelty, Novelty::known);
  EXPECT_EQ(classify("pppppKKK|K", Kernels::changing, context).novelty, Novelty::is_new);
  EXPECT_EQ(classify("pppppKKKK|K", Kernels::changing, context).novelty, Novelty::continuing);
  EXPECT_EQ(classify("KKKKKLLL|L").novelty, Novelty::is_new);
}

TEST(NewFindings, StepThatIsNowOmittedForAKnownBugIsNew) {
  EXPECT_EQ(classify("pp|a").novelty, Novelty::is_new);
  EXPECT_EQ(classify("pa|a").novelty, Novelty::known);
  EXPECT_EQ(classify("pp|a", Kernels::changing, {.shown_bugs = {{"1", "bug"}}}).novelty, Novelty::known);
}

TEST(NewFindings, CaseThatAlwaysFailsInOneOfTwoRareWaysIsNew) {
  EXPECT_TRUE(classify("ppTppppUpp|TU", Kernels::same).needs_rerun);
  EXPECT_EQ(classify("ppTppppUpp|TUT", Kernels::same).novelty, Novelty::is_new);
}

}  // namespace o2lab::new_findings_test
