// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the summary of `o2lab try` when the two sides differ in their findings, not only in pass or fail.
#include "commands/try/difference.h"

#include <gmock/gmock.h>

#include <random>

#include "commands/try/patch_progress.h"
#include "commands/try/simulated_try_for_test.h"
#include "judge/results_for_test.h"

namespace o2lab::difference_test {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
using Step = PatchTrial::Step;

/// Simulates the case A.a together with a case that always passes.
SimulatedTry simulate_results(const std::function<CaseResult(const PatchTrial&)>& outcome_of,
                              uint64_t seed = 0) {
  return {{{.seed = seed}, {"A.a", "B.b"}},
          [&](const PatchTrial& trial) {
            return TrialResults{trial.case_name == "A.a" ? outcome_of(trial) : recorded("B.b")};
          },
          1};
}

SimulatedTry simulate(const std::function<void(const PatchTrial&, CaseRecord&)>& outcome_of,
                      uint64_t seed = 0) {
  return simulate_results(
      [&](const PatchTrial& trial) {
        return recorded("A.a", [&](CaseRecord& record) { outcome_of(trial, record); });
      },
      seed);
}

std::string text_of(const PatchTestResult& answer) {
  std::string text = format_patch_summary(answer);
  std::ranges::replace(text, '\n', ' ');
  text.erase(std::unique(text.begin(), text.end(), [](char a, char b) { return a == ' ' && b == ' '; }),
             text.end());
  return text;
}

void expect_reported(const SimulatedTry& simulation, int code, const std::string& finding) {
  EXPECT_EQ(exit_code(simulation.verdict()), code) << format_patch_summary(simulation.answer);
  EXPECT_THAT(text_of(simulation.answer), HasSubstr(finding));
  EXPECT_THAT(patch_result_json(simulation.answer).at("seen_only_with").dump(), HasSubstr(finding));
}

TEST(Difference, BaseFindingDoesNotHideANewFinding) {
  const SimulatedTry simulation = simulate([](const PatchTrial& trial, CaseRecord& record) {
    record_warning(record);
    if (trial.applied_patch_count == 0) return;
    record_kasan(record);
    record_audit(record, "acknowledged_writes_present", "record 9 is lost");
  });
  expect_reported(simulation, 1, "KASAN");
  expect_reported(simulation, 1, "record 9 is lost");
}

TEST(Difference, RareSecondFindingOfTheBaseDoesNotClearAPatchThatMakesItCertain) {
  const SimulatedTry simulation = simulate([](const PatchTrial& trial, CaseRecord& record) {
    record_warning(record);
    if (trial.applied_patch_count > 0 || trial.step == Step::first_run) record_kasan(record);
  });
  EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
}

TEST(Difference, FailureWhileRepeatingAnApparentFixIsARegression) {
  expect_reported(simulate([](const PatchTrial& trial, CaseRecord& record) {
                    if (trial.step == Step::first_run && trial.applied_patch_count == 0)
                      record_timeout(record);
                    if (trial.step == Step::repeat && trial.applied_patch_count > 0) record_kasan(record);
                  }),
                  1, "KASAN");
}

TEST(Difference, DifferenceThatReversesInRepetitionsIsARegression) {
  const SimulatedTry simulation = simulate([](const PatchTrial& trial, CaseRecord& record) {
    if ((trial.step == Step::first_run) == (trial.applied_patch_count == 0)) record_timeout(record);
  });
  EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
}

TEST(Difference, AFixWithOneKernelReportIsInconclusive) {
  const SimulatedTry simulation = simulate([](const PatchTrial& trial, CaseRecord& record) {
    if (trial.applied_patch_count == 0) record_timeout(record);
    if (trial.applied_patch_count > 0 && trial.repetition == 2) record_kasan(record);
  });
  expect_reported(simulation, 4, "KASAN");
  EXPECT_THAT(text_of(simulation.answer), HasSubstr("fixed: A.a"));
}

TEST(Difference, NewKernelReportNeverExitsWithZero) {
  std::mt19937 random(1);
  int saw_it = 0;
  for (uint64_t seed = 0; seed < 40; ++seed) {
    bool seen = false;
    const SimulatedTry simulation = simulate(
        [&](const PatchTrial& trial, CaseRecord& record) {
          if (trial.applied_patch_count > 0 && random() % 10 < 3) {
            record_kasan(record);
            seen = true;
          } else if (random() % 5 == 0) {
            record_timeout(record);
          }
        },
        seed);
    if (!seen) continue;
    ++saw_it;
    EXPECT_NE(exit_code(simulation.verdict()), 0);
    EXPECT_THAT(text_of(simulation.answer), HasSubstr("KASAN"));
  }
  EXPECT_GE(saw_it, 10);
}

TEST(Difference, DifferentErrorOnTheSameScriptLineIsReported) {
  expect_reported(simulate([](const PatchTrial& trial, CaseRecord& record) {
                    record_script_failure(record, 7,
                                          trial.applied_patch_count > 0 ? "Input/output error" : "got: 1");
                  }),
                  4, "Input/output error");
}

TEST(Difference, APartialFixIsNotBlamedForALaterFailure) {
  const auto fails_at = [](int with_patch) {
    return simulate([&](const PatchTrial& trial, CaseRecord& record) {
      record_script_failure(record, trial.applied_patch_count > 0 ? with_patch : 3, "wrong");
    });
  };
  EXPECT_THAT(text_of(fails_at(7).answer), StartsWith("Inconclusive: A.a fails later"));
  EXPECT_EQ(fails_at(2).verdict(), PatchVerdict::breaks) << "the base gets past that line";
}

TEST(Difference, AuditFailureIsARegressionUnlessTheBaseSkipsTheAudit) {
  for (const auto outcome : {AuditResult::Outcome::skip, AuditResult::Outcome::pass}) {
    const SimulatedTry simulation = simulate([&](const PatchTrial& trial, CaseRecord& record) {
      if (trial.applied_patch_count > 0)
        return record_audit(record, "deleted_files_gone", "inode 9 keeps its space");
      record_timeout(record);
      record.audit({.name = "deleted_files_gone", .outcome = outcome, .looked_at = "", .findings = {}});
    });
    expect_reported(simulation, outcome == AuditResult::Outcome::skip ? 4 : 1, "keeps its space");
  }
}

TEST(Difference, ATextThatVariesOnBothSidesIsChance) {
  char name = 'g';
  const SimulatedTry simulation = simulate([&](const PatchTrial&, CaseRecord& record) {
    record_script_failure(record, 7, std::string(5, name++));
  });
  EXPECT_EQ(simulation.verdict(), PatchVerdict::no_difference);
  EXPECT_THAT(text_of(simulation.answer), HasSubstr("Seen only with the patch"));
}

TEST(Difference, DifferentTimeoutWithAVaryingTextIsNotChance) {
  char name = 'a';
  const SimulatedTry simulation = simulate([&](const PatchTrial& trial, CaseRecord& record) {
    record.fail(FailureClass::timeout,
                (trial.applied_patch_count > 0 ? "waited for umount of dir_" : "waited for file_") +
                    std::string(1, name++));
  });
  EXPECT_EQ(simulation.verdict(), PatchVerdict::inconclusive);
}

TEST(Difference, SeveralFindingsInOneRunDoNotCountAsAVaryingText) {
  expect_reported(simulate([](const PatchTrial& trial, CaseRecord& record) {
                    record_audit(record, "fsck_clean",
                                 trial.applied_patch_count > 0 ? "[DUP_CLUSTERS_CLONE] a\n"
                                                               : "[A_A] a\n[B_B] b\n[C_C] c\n");
                  }),
                  1, "DUP_CLUSTERS_CLONE");
  expect_reported(simulate([](const PatchTrial& trial, CaseRecord& record) {
                    if (trial.applied_patch_count > 0)
                      return record.fail(FailureClass::kernel, "stale record");
                    for (const char* text : {"stale a", "stale b", "stale c"})
                      record.fail(FailureClass::kernel, text);
                  }),
                  4, "stale record");
}

TEST(Difference, AFixOfARacyFailureIsNotBlamedForTheNextOne) {
  const SimulatedTry simulation = simulate([](const PatchTrial& trial, CaseRecord& record) {
    record_script_failure(record, trial.applied_patch_count > 0 || trial.repetition % 4 == 3 ? 7 : 3,
                          "wrong");
  });
  EXPECT_THAT(text_of(simulation.answer), StartsWith("Inconclusive: A.a fails later"));
}

TEST(Difference, NewTextFromAnAuditThatAlsoFailsOnTheBaseIsInconclusive) {
  expect_reported(simulate([](const PatchTrial& trial, CaseRecord& record) {
                    record_audit(record, "fsck_clean",
                                 trial.applied_patch_count > 0 ? "fsck.gfs2 -n: bad leaf"
                                                               : "fsck.gfs2 -y: bad leaf\nbad link");
                  }),
                  4, "bad leaf");
}

TEST(Difference, ARetriedAttemptIsReported) {
  const auto retried = [](const Recording& what) {
    return simulate_results([&](const PatchTrial& trial) {
      return trial.applied_patch_count > 0 && trial.step == Step::first_run ? passed_after("A.a", what)
                                                                            : recorded("A.a");
    });
  };
  expect_reported(retried(record_hung_task), 4, "hung task");
  expect_reported(retried(record_timeout), 0, "to mount");
}

TEST(Difference, RetriedAttemptOnTheBaseDoesNotExcuseAFailure) {
  expect_reported(simulate_results([](const PatchTrial& trial) {
                    return trial.applied_patch_count > 0 ? recorded("A.a", record_hung_task)
                                                         : passed_after("A.a", record_hung_task);
                  }),
                  1, "hung task");
}

TEST(Difference, AFindingIsReportedThoughTheBaseHasNoVerdict) {
  expect_reported(simulate_results([](const PatchTrial& trial) {
                    CaseResult result =
                        recorded("A.a", trial.applied_patch_count > 0 ? record_kasan : record_timeout);
                    if (trial.applied_patch_count == 0) result.verdict = Verdict::error;
                    return result;
                  }),
                  3, "KASAN");
}

TEST(Difference, IfNoCasePassesItIsInconclusive) {
  const SimulatedTry simulation({{}, {"A.a"}}, [](const PatchTrial&) {
    return TrialResults{
        recorded("A.a", [](CaseRecord& record) { record_script_failure(record, 2, "nod1: not found"); })};
  });
  EXPECT_THAT(text_of(simulation.answer),
              StartsWith("Inconclusive: no case passed, with the patch or without. A.a: nod1: not found"));
  EXPECT_EQ(exit_code(simulation.verdict()), 4);
}

TEST(Difference, QuotesTheRepetitionsRatherThanTheRunWithKprobes) {
  const SimulatedTry simulation = simulate([](const PatchTrial& trial, CaseRecord& record) {
    if (trial.applied_patch_count > 0 && trial.step == Step::first_run)
      record_report(record, ReportKind::oops, "page fault in insn_get_modrm");
    if (trial.applied_patch_count > 0 && trial.step == Step::repeat)
      record_script_failure(record, 1, "modprobe failed");
  });
  EXPECT_THAT(text_of(simulation.answer), StartsWith("It breaks A.a: modprobe failed"));
}

TEST(Difference, CaseWithAnAdditionalFindingGetsItsOwnRepetitions) {
  const SimulatedTry simulation(
      {{.keep_going = true}, {"A.a", "B.b"}},
      [](const PatchTrial& trial) {
        return TrialResults{recorded(trial.case_name, [&](CaseRecord& record) {
          if (trial.applied_patch_count > 0) record_warning(record);
          if (trial.applied_patch_count > 0 && trial.case_name == "B.b") record_kasan(record);
        })};
      },
      1);
  EXPECT_EQ(simulation.found.differences.size(), 2U);
}

TEST(PatchProgress, ShowsSidePairAndRemainingTime) {
  PatchTrialScheduler trials({}, {"A.a"});
  PatchProgress progress(trials, 1, {{"A.a", "", 30s}}, 1);
  std::vector<std::string> lines;
  for (int i = 0; i < 6; ++i) {
    const PatchTrial trial = trials.start_next_trial().value();
    CaseResult result = recorded("A.a", trial.applied_patch_count > 0 ? record_kasan : Recording());
    result.host_time = 30s;
    trials.add_result(trial, {result});
    lines.push_back(progress.format_finished_trial(trial, result));
  }
  EXPECT_THAT(lines[0], HasSubstr("A.a (with the patch): fail after 30.00 s; about 30 s left\n       KASAN"));
  EXPECT_THAT(lines[1],
              HasSubstr("about 5 min left\no2lab: preliminary: A.a fails only with the patch: KASAN"));
  EXPECT_THAT(lines[5], HasSubstr(" the patch, pair 2 of 5): "));
  EXPECT_THAT(lines[5], Not(HasSubstr("preliminary")));
  PatchTestResult answer;
  answer.posted_patches.titles = {"a patch"};
  answer.findings = trials.findings();
  answer.interrupted = true;
  EXPECT_THAT(text_of(answer), HasSubstr("3 of 3 times with the patch, 0 of 3 without: KASAN"));
  EXPECT_THAT(text_of(answer), HasSubstr("about 3 pairs more, 3 minutes on this host."));
  EXPECT_EQ(patch_result_json(answer).at("exit"), 130);
}

TEST(PatchProgress, ARareSecondFindingDoesNotLengthenThePlan) {
  PatchTrialScheduler trials({}, {"A.a"});
  for (int i = 0; i < 8; ++i) {
    const PatchTrial trial = trials.start_next_trial().value();
    trials.add_result(trial, {recorded("A.a", [&](CaseRecord& record) {
                        if (trial.applied_patch_count == 0) return;
                        record_script_failure(record, 3, "no such file");
                        if (trial.repetition >= 2)
                          record_audit(record, "same_content_on_every_node", "differs");
                      })});
  }
  EXPECT_EQ(trials.estimated_run_pairs("A.a"), 5U);
}

}  // namespace o2lab::difference_test
