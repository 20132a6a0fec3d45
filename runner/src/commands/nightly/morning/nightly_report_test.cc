// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning/nightly_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "commands/nightly/morning/nightly_history_for_test.h"

namespace o2lab {
namespace morning_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

/// Result for the only case of a history with these letters.
NightlyCase classify(const std::string& letters, const std::string& hash = "k1") {
  const NightlyReport nightly = NightlyHistory().add_verdicts("A.B", letters, hash).build_report();
  EXPECT_THAT(nightly.cases, SizeIs(1));
  EXPECT_EQ(nightly.has_anything_new(), nightly.cases.at(0).is_new);
  return nightly.cases.at(0);
}

TEST(NightlyReport, FirstFailureIsNew) {
  const NightlyCase c = classify("ppppppppppppppppppppF");
  EXPECT_EQ(c.status, CaseStatus::new_failure);
  EXPECT_TRUE(c.is_new);
  EXPECT_EQ(c.run_failure_rates.at(c.status_change_run_index.value()).run_id, "run20");
  EXPECT_THAT(c.explanation, HasSubstr("1 of 1 failed with this finding, none of 20 before"));
}

TEST(NightlyReport, FailureOfANewCaseIsNew) {
  EXPECT_EQ(classify("F").status, CaseStatus::new_failure);
  EXPECT_EQ(classify("p").status, CaseStatus::passes);
}

TEST(NightlyReport, StillFailingSinceItsFirstRun) {
  const NightlyCase c = classify("ppppFFF");
  EXPECT_EQ(c.status, CaseStatus::still_failing);
  EXPECT_FALSE(c.is_new);
  EXPECT_EQ(c.run_failure_rates.at(c.status_change_run_index.value()).run_id, "run04");
}

TEST(NightlyReport, FlakyFailureIsNoRegression) {
  for (const char* letters : {"ppFpppFpppFppppF", "pFpppppppppppppF", "FppF"}) {
    const NightlyCase c = classify(letters);
    EXPECT_EQ(c.status, CaseStatus::flaky) << letters;
    EXPECT_FALSE(c.is_new) << letters;
  }
  EXPECT_THAT(classify("ppFpppFpppFppppF").explanation, HasSubstr("4 of 16 failed, 25 % [10-49]"));
}

TEST(NightlyReport, FlakyCaseThatKeepsFailingIsARegression) {
  EXPECT_EQ(classify("pppFppppFF").status, CaseStatus::still_failing);
  EXPECT_EQ(classify("pppFppppFFF").status, CaseStatus::new_failure);
  const NightlyCase second = classify("ppppppppppFpppppppppFF");
  EXPECT_EQ(second.status, CaseStatus::new_failure);
  EXPECT_TRUE(second.is_new);
  EXPECT_EQ(second.run_failure_rates.at(second.status_change_run_index.value()).run_id, "run20");
  EXPECT_THAT(second.explanation, HasSubstr("fails more often: 2 of 2 since then, 1 of 20 before"));
  const NightlyCase later = classify("ppppppppppFpppppppppFFFF");
  EXPECT_EQ(later.status, CaseStatus::still_failing);
  EXPECT_FALSE(later.is_new) << "the morning before had reported it";
}

TEST(NightlyReport, DistinguishesFixedFromFlaky) {
  NightlyHistory fixed;
  fixed.add_verdicts("A.B", "pppFFF", "k1").add_result("A.B", 6, 'p', 10, "k2");
  // Two earlier runs on k1 make it a kernel that both passed and failed the case, so only the order of the
  // failures counts.
  EXPECT_EQ(fixed.build_report().cases.at(0).status, CaseStatus::flaky);
  NightlyHistory other;
  other.add_verdicts("A.B", "ppp", "k0")
      .add_verdicts("A.B", "---FFF", "k1")
      .add_verdicts("A.B", "------p", "k2");
  const NightlyCase c = other.build_report().cases.at(0);
  EXPECT_EQ(c.status, CaseStatus::fixed);
  EXPECT_EQ(c.run_failure_rates.at(c.status_change_run_index.value()).run_id, "run06");
  EXPECT_FALSE(other.build_report().has_anything_new());
  EXPECT_EQ(classify("pppppppFp").status, CaseStatus::flaky) << "the same kernel failed and passed";
}

TEST(NightlyReport, MixedResultsOnOneKernelAreFlaky) {
  NightlyHistory cured;
  cured.add_verdicts("A.B", "ppp", "k0")
      .add_verdicts("A.B", "---FF", "k1")
      .add_verdicts("A.B", "-----ppp", "k2");
  EXPECT_EQ(cured.build_report().cases.at(0).status, CaseStatus::passes);
}

TEST(NightlyReport, ExpectedFailureIsKnown) {
  NightlyHistory history;
  history.add_verdicts("A.B", "ppp").add_result("A.B", 3, 'F').expected_failure_reason = "reason (link)";
  EXPECT_EQ(history.build_report().cases.at(0).status, CaseStatus::known_failure);
  EXPECT_FALSE(history.build_report().has_anything_new());
}

TEST(NightlyReport, KnownBugThatNeverReproducedBeforeIsNew) {
  NightlyHistory history;
  history.add_verdicts("Bug.B", "ppp").add_result("Bug.B", 3, 'F', 10, "k2").expected_failure_reason =
      "a known bug";
  EXPECT_EQ(history.build_report().cases.at(0).status, CaseStatus::new_failure);
}

TEST(NightlyReport, UnexpectedFailureAfterAnExpectedOneIsNew) {
  NightlyHistory history;
  history.add_verdicts("A.B", "ppp").add_result("A.B", 3, 'F').expected_failure_reason = "reason (link)";
  history.add_result("A.B", 4, 'F');
  EXPECT_EQ(history.build_report().cases.at(0).status, CaseStatus::new_failure);
  EXPECT_TRUE(history.build_report().has_anything_new());
}

TEST(NightlyReport, ErrorsOfAPassingCaseAreReportedOnce) {
  NightlyHistory history;
  history.add_verdicts("A.a", "ppp").add_verdicts("A.a", "--E");
  EXPECT_EQ(history.build_report().cases.at(0).explanation, "1 of 2 results are errors");
  EXPECT_TRUE(history.build_report().has_anything_new());
  history.add_verdicts("A.a", "---p").add_verdicts("A.a", "---E");
  EXPECT_EQ(history.build_report().cases.at(0).status, CaseStatus::no_verdict);
  EXPECT_FALSE(history.build_report().has_anything_new());
}

TEST(NightlyReport, ErrorsOfACaseThatAlreadyFailedAreNew) {
  NightlyHistory history;
  history.add_verdicts("A.a", "FFF");
  EXPECT_FALSE(history.build_report().has_anything_new());
  history.add_verdicts("A.a", "--E");
  EXPECT_TRUE(history.build_report().cases.at(0).explanation.ends_with("; 1 of 2 results are errors"));
  EXPECT_TRUE(history.build_report().has_anything_new());
}

TEST(NightlyReport, ReportsCasesWithoutAVerdict) {
  const NightlyCase c = classify("pppE");
  EXPECT_EQ(c.status, CaseStatus::no_verdict);
  EXPECT_TRUE(c.is_new);
  EXPECT_FALSE(classify("ppEE").is_new);
}

TEST(NightlyReport, SeparatesFlavoursAndTopologies) {
  NightlyHistory history;
  history.add_verdicts("A.B", "pppp");
  for (int run = 0; run < 4; ++run) history.add_result("A.B", run, run == 3 ? 'F' : 'p').flavour = "debug";
  for (int run = 0; run < 4; ++run) history.add_result("A.B", run, 'F').topology = "kernel-defaults";
  const NightlyReport nightly = history.build_report();
  ASSERT_THAT(nightly.cases, SizeIs(3));
  ASSERT_THAT(nightly.cases_with_status(CaseStatus::new_failure), SizeIs(1));
  EXPECT_EQ(nightly.cases_with_status(CaseStatus::new_failure)[0]->key.flavour, "debug");
  ASSERT_THAT(nightly.cases_with_status(CaseStatus::still_failing), SizeIs(1));
  EXPECT_EQ(nightly.cases_with_status(CaseStatus::still_failing)[0]->key.topology, "kernel-defaults");
}

TEST(NightlyReport, CasesAndFlavoursThatDidNotRun) {
  NightlyHistory history;
  history.add_verdicts("A.B", "pppp")
      .add_verdicts("A.Gone", "ppp-")
      .add_verdicts("A.Skipped", "pppS")
      .add_verdicts("A.New", "---p");
  history.add_result("A.B", 2, 'p').flavour = "kasan";
  const NightlyReport nightly = history.build_report();
  ASSERT_THAT(nightly.missing_cases, SizeIs(2));
  EXPECT_EQ(nightly.missing_cases[0].key.name, "A.Gone");
  EXPECT_EQ(nightly.missing_cases[0].last_run_id, "run02");
  EXPECT_EQ(nightly.missing_cases[1].key.name, "A.Skipped");
  ASSERT_THAT(nightly.missing_configurations, SizeIs(1));
  EXPECT_EQ(nightly.missing_configurations[0].key.flavour, "kasan");
  EXPECT_THAT(NightlyHistory()
                  .add_verdicts("A.B", "pp--------p")
                  .add_verdicts("A.Old", "p----------")
                  .build_report()
                  .missing_cases,
              IsEmpty())
      << "more than a week ago";
}

TEST(NightlyReport, CountsRepeatedReportsOnce) {
  const ReportFingerprint splat{"WARNING in o2x", {"a", "b", "c"}}, other{"WARNING in o2y", {}};
  NightlyHistory history;
  history.add_verdicts("A.C", "F").add_result("A.B", 0, 'F').kernel_reports = {
      {1, "warning", {"WARNING in o2x", {"a"}}}, {2, "warning", splat}, {2, "warning", other}};
  history.add_result("A.D", 0, 'F').kernel_reports = {{1, "warning", splat}};
  const NightlyReport nightly = history.build_report({{{"WARNING in o2y", {"z"}}, "run-old", "2026-10-01T"}});
  ASSERT_THAT(nightly.kernel_reports, SizeIs(2));
  EXPECT_EQ(nightly.kernel_reports[0].fingerprint, splat) << "the new one first, with the longest trace";
  EXPECT_TRUE(nightly.kernel_reports[0].is_new);
  EXPECT_EQ(nightly.kernel_reports[0].occurrence_count, 3U);
  EXPECT_THAT(nightly.kernel_reports[0].cases, ElementsAre("A.B", "A.D"));
  EXPECT_THAT(nightly.kernel_reports[0].nodes, ElementsAre("node1", "node2"));
  EXPECT_FALSE(nightly.kernel_reports[1].is_new);
  EXPECT_EQ(nightly.kernel_reports[1].first_seen_run_id, "run-old");
}

TEST(NightlyReport, LockupIsNotNewIfAKnownBugExcusesIt) {
  NightlyHistory history;
  history.add_result("A.B", 0, 'F').expected_failure_reason = "a known bug";
  StoredCase& tonight = history.add_result("A.B", 1, 'F');
  tonight.expected_failure_reason = "a known bug";
  tonight.kernel_hash = "k2";
  tonight.kernel_reports = {{1, "soft_lockup", {"soft lockup in number", {}}}};
  EXPECT_THAT(history.build_report().kernel_reports, SizeIs(1)) << "no record has matched";
  tonight.known_bugs = {{"some-bug", "excused"}};
  EXPECT_THAT(history.build_report().kernel_reports, SizeIs(0));
  tonight.is_accepted = true;
  EXPECT_THAT(history.build_report().kernel_reports, SizeIs(1));
  tonight.is_accepted = false;
  tonight.expected_failure_reason.clear();
  EXPECT_THAT(history.build_report().kernel_reports, SizeIs(1));
}

TEST(NightlyReport, AnotherReportInALaterExpectedFailureIsNew) {
  NightlyHistory history;
  history.add_result("A.B", 0, 'F').expected_failure_reason = "a known bug";
  StoredCase& tonight = history.add_result("A.B", 1, 'F');
  tonight.expected_failure_reason = "a known bug";
  tonight.kernel_hash = "k2";
  tonight.kernel_reports = {{1, "warning", {"WARNING in o2x", {}}}};
  EXPECT_TRUE(history.build_report().has_anything_new());
  EXPECT_FALSE(history.build_report({{{"WARNING in o2x", {}}, "run00", "2026-11-01T"}}).has_anything_new());
}

TEST(NightlyReport, ReportsOfExpectedFailuresAreComparedOnlyAfterTheKernelHasChanged) {
  const auto reports_after = [](const std::vector<std::string>& kernels) {
    NightlyHistory history;
    int run = 0;
    for (const std::string& kernel : kernels) {
      StoredCase& result = history.add_result("A.B", run++, 'F');
      if (kernel != "other-failure") result.expected_failure_reason = "a known bug";
      result.kernel_hash = kernel;
      result.kernel_reports = {{1, "warning", {"WARNING in o2x" + std::to_string(run), {}}}};
    }
    return history.build_report().kernel_reports;
  };
  EXPECT_THAT(reports_after({"old", "old"}), IsEmpty());
  EXPECT_THAT(reports_after({"old", "new"}), SizeIs(1));
  EXPECT_THAT(reports_after({"old", "new", "new"}), SizeIs(1)) << "a regression may be rare";
  EXPECT_THAT(reports_after({"other-failure", "new", "new"}), SizeIs(1));
  EXPECT_THAT(reports_after({"", ""}), SizeIs(1)) << "the kernels are unknown";
}

TEST(NightlyReport, ReportsOnAnUnchangedKernelAreComparedOnlyForAcceptedFailures) {
  NightlyHistory history;
  history.add_result("A.B", 0, 's').kernel_hash = "a kernel on which the case did not run";
  history.add_result("A.B", 1, 'F').expected_failure_reason = "known";
  StoredCase& tonight = history.add_result("A.B", 2, 'F');
  tonight.expected_failure_reason = "known";
  tonight.kernel_reports = {{1, "warning", {"WARNING in o2x", {}}}};
  EXPECT_THAT(history.build_report().kernel_reports, IsEmpty());
  tonight.is_accepted = true;
  EXPECT_THAT(history.build_report().kernel_reports, SizeIs(1));
}

TEST(NightlyReport, LeavesOutReportsOfPassedCasesAndFirstExpectedFailures) {
  const auto reports_after = [](char verdict, const std::string& expected_failure_reason) {
    NightlyHistory history;
    StoredCase& result = history.add_result("A.B", 0, verdict);
    result.kernel_reports = {{1, "warning", {"WARNING in o2x", {}}}};
    result.expected_failure_reason = expected_failure_reason;
    return history.build_report().kernel_reports;
  };
  EXPECT_THAT(reports_after('p', ""), IsEmpty());
  EXPECT_THAT(reports_after('F', "a known bug"), IsEmpty());
  EXPECT_THAT(reports_after('F', ""), SizeIs(1));
  EXPECT_THAT(reports_after('E', ""), SizeIs(1));
}

TEST(NightlyReport, SkipOfACaseThatRanIsNewOnce) {
  const auto is_new = [](const char* letters) {
    return NightlyHistory().add_verdicts("A.B", letters).build_report().has_anything_new();
  };
  EXPECT_TRUE(is_new("ppS"));
  EXPECT_TRUE(is_new("p------------S"));
  EXPECT_FALSE(is_new("pSS"));
  EXPECT_FALSE(is_new("S"));
  NightlyHistory history;
  history.add_verdicts("A.B", "pp").add_result("A.B", 2, 'S').was_cut_off = true;
  EXPECT_FALSE(history.build_report().has_anything_new());
  EXPECT_TRUE(history.add_verdicts("A.B", "---S").build_report().has_anything_new());
}

TEST(NightlyReport, PassOnAKernelThatLostDataIsNotFlaky) {
  NightlyHistory history;
  history.add_verdicts("A.B", "p-p").add_result("A.B", 1, 'F').findings = {{.id = {}, .of_data = true}};
  EXPECT_EQ(history.build_report().cases.at(0).status, CaseStatus::still_failing);
}

TEST(NightlyReport, ASuitePassesOnceItsFailedTestIsExcused) {
  NightlyHistory history;
  auto& findings = history.add_verdicts("Suite.A", "-p").add_result("Suite.A", 0, 'F').findings;
  findings = {{{FindingKind::check, "", "# of # tests failed: a"}, "1 of 9 tests failed: a"}};
  EXPECT_EQ(history.build_report().cases.at(0).status, CaseStatus::passes);
  findings.push_back({.id = {}, .of_data = true});
  EXPECT_EQ(history.build_report().cases.at(0).status, CaseStatus::still_failing);
}

TEST(NightlyReport, OnePassOnAnotherKernelDoesNotFixARareLossOfData) {
  const auto status = [](const std::string& letters) {
    NightlyHistory history;
    for (int run = 0; const char letter : letters) {
      StoredCase& one = history.add_result("A.B", run, letter, 10, std::to_string(run));
      if (one.failed()) one.findings = {{{FindingKind::check, "a.cc:7", "differs"}, "differs"}};
      ++run;
    }
    return history.build_report().cases.at(0).status;
  };
  for (const char* letters : {"ppFp", "pFpFpFp"}) EXPECT_EQ(status(letters), CaseStatus::passes) << letters;
  EXPECT_EQ(status("ppFFFp"), CaseStatus::fixed);
}

TEST(NightlyReport, FlakyTimeoutDoesNotHideAFailedCheckOfTheSameKernel) {
  NightlyHistory history;
  history.add_verdicts("A.B", "p-p-pp");
  history.add_result("A.B", 1, 'F').findings = {{{FindingKind::timeout, "", "waited"}, "waited"}};
  history.add_result("A.B", 6, 'F').findings = {{{FindingKind::timeout, "", "waited"}, "waited"}};
  EXPECT_EQ(history.build_report().cases.at(0).status, CaseStatus::flaky);
  history.add_result("A.B", 3, 'F').findings = {{{FindingKind::check, "a.cc:7", "differs"}, "differs"}};
  EXPECT_EQ(history.build_report().cases.at(0).status, CaseStatus::still_failing);
}

TEST(NightlyReport, FindsSlowdownInOneNightWithRepetitions) {
  NightlyHistory history;
  for (int run = 0; run < 4; ++run)
    for (int i = 0; i < 5; ++i) {
      const double late = run == 3 ? 1.5 : 0;
      history.add_result("A.B", run, 'p', 10 + 0.1 * i + late).intervals = {make_interval(
          "node2: cut to reset", std::chrono::milliseconds(4000 + 50 * i + int(1000 * late)), {}, {})};
      history.add_result("A.Same", run, 'p', 10 + 0.1 * i + (run % 2) * 0.2);
    }
  const NightlyReport nightly = history.build_report();
  ASSERT_THAT(nightly.duration_changes.slower, SizeIs(2));
  const DurationChange& time = nightly.duration_changes.slower[0];
  EXPECT_EQ(time.interval_name, "node2: cut to reset");
  EXPECT_EQ(time.runs.at(time.first_changed_run_index).id, "run03");
  EXPECT_NEAR(time.shift.median, 1.5, 0.01);
  EXPECT_GT(time.shift.confidence_interval.low, 1.2);
  EXPECT_TRUE(time.is_new);
  EXPECT_TRUE(nightly.has_anything_new());
  EXPECT_THAT(nightly.duration_changes.faster, IsEmpty());
  EXPECT_EQ(nightly.duration_changes.compared, 3U);
}

TEST(NightlyReport, FindsSlowdownOverSeveralNights) {
  const std::vector<double> usual = {10.0, 10.3, 9.8, 10.1, 9.9,  10.2, 10.4, 9.7,  10.0, 10.1,
                                     9.9,  10.2, 9.8, 10.0, 10.3, 10.1, 9.9,  10.0, 10.2, 9.8};
  std::vector<double> seconds = usual;
  int third = 0, nights_until_new = 0;
  for (int night = 1; night <= 6; ++night) {
    seconds.push_back(13 + 0.1 * night);
    const DurationChanges times =
        NightlyHistory().add_durations("A.B", seconds).build_report().duration_changes;
    third += times.slower.empty() ? 0 : 1;
    if (!times.slower.empty() && times.slower[0].is_new && nights_until_new == 0) {
      nights_until_new = night;
      EXPECT_EQ(times.slower[0].runs.at(times.slower[0].first_changed_run_index).id, "run20")
          << "it dates back to the first slow night";
    }
  }
  EXPECT_EQ(nights_until_new, 3) << "one night is not enough";
  EXPECT_GE(third, 1);
}

TEST(NightlyReport, IgnoresSmallAndGeneralSlowdowns) {
  NightlyHistory little, host;
  for (int run = 0; run < 4; ++run)
    for (int i = 0; i < 6; ++i) {
      little.add_result("A.B", run, 'p', 10 + 0.01 * i + (run == 3 ? 0.9 : 0));
      for (int name = 0; name < 8; ++name)
        host.add_result(fmt::format("A.B{}", name), run, 'p',
                        (10 + 0.01 * i) * (run == 3 ? 1.5 : 1) * (name == 7 && run == 3 ? 1.5 : 1));
    }
  EXPECT_THAT(little.build_report().duration_changes.slower, IsEmpty()) << "9 % is less than the minimum";
  const DurationChanges times = host.build_report().duration_changes;
  EXPECT_TRUE(times.overall.shift.is_significant());
  ASSERT_THAT(times.slower, SizeIs(1)) << "only this case was slower than the host explains";
  EXPECT_EQ(times.slower[0].key.name, "A.B7");
}

TEST(NightlyReport, IgnoresABusyHostWithFewCases) {
  // Observed on a real host: durations of whole cases on a night when two cores had 16 busy processes.
  const std::vector<std::pair<double, double>> usual_and_busy = {
      {3.98, 15.3}, {24.5, 46.0}, {3.85, 13.6}, {7.15, 27.3}, {8.06, 21.9}};
  NightlyHistory history;
  for (size_t name = 0; name < usual_and_busy.size(); ++name)
    for (int run = 0; run < 4; ++run)
      for (int i = 0; i < 5; ++i) {
        const auto [usual, busy] = usual_and_busy[name];
        history.add_result(fmt::format("A.B{}", name), run, 'p', (run == 3 ? busy : usual) * (1 + 0.01 * i));
      }
  EXPECT_THAT(history.build_report().duration_changes.slower, IsEmpty());
  for (int i = 0; i < 5; ++i) history.add_result("A.Worse", 3, 'p', 60 + i);
  for (int run = 0; run < 3; ++run)
    for (int i = 0; i < 5; ++i) history.add_result("A.Worse", run, 'p', 8 + 0.1 * i);
  ASSERT_THAT(history.build_report().duration_changes.slower, SizeIs(1));
  EXPECT_EQ(history.build_report().duration_changes.slower[0].key.name, "A.Worse");
}

TEST(NightlyReport, ComparesOnlyPassedRunsOnTheSameAccelerator) {
  NightlyHistory history;
  for (int run = 0; run < 4; ++run)
    for (int i = 0; i < 6; ++i) {
      history.add_result("A.Kvm", run, 'p', run == 3 ? 20 : 10).qemu_accelerator = run == 3 ? "kvm" : "tcg";
      history.add_result("A.Failed", run, run == 3 && i < 5 ? 'F' : 'p',
                         run == 3 && i < 5 ? 60 : 10 + 0.1 * i);
    }
  EXPECT_THAT(history.build_report().duration_changes.slower, IsEmpty());
}

std::vector<std::string> latest_runs_at(Duration now, Duration max_age = 24h) {
  std::vector<StoredRun> runs(3);
  const std::vector<std::pair<Duration, Duration>> times = {{1h, 2h}, {46h, 55h}, {50h, 51h}};
  for (size_t i = 0; i < runs.size(); ++i) {
    runs[i].id = std::string(1, static_cast<char>('a' + i));
    runs[i].started_ns = times[i].first.count();
    runs[i].ended_ns = times[i].second.count();
  }
  std::vector<std::string> out;
  for (const StoredRun& run : latest_nightly_runs(runs, now.count(), max_age)) out.push_back(run.id);
  return out;
}

TEST(LatestNightlyRuns, HasTheRunsOfTheLastDay) {
  EXPECT_THAT(latest_runs_at(56h), ElementsAre("b", "c"));
  EXPECT_THAT(latest_runs_at(79h), ElementsAre("b", "c"));
}

TEST(LatestNightlyRuns, IsEmptyIfNothingRan) {
  EXPECT_THAT(latest_runs_at(80h), IsEmpty());
  EXPECT_THAT(latest_runs_at(80h, 72h), ElementsAre("b", "c"));
  EXPECT_THAT(latest_nightly_runs({}, 0, 24h), IsEmpty());
}

}  // namespace morning_test
}  // namespace o2lab
