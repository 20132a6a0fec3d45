// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_fuzzer.h"

#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "commands/try/patch_strategy.h"
#include "run/fake_worker_pool_for_test.h"

namespace o2lab::patch_fuzzer_test {

using testing::HasSubstr;
using testing::StartsWith;

/// Runs `o2lab try --fuzz` with one case and one search job. The kernels are named "base" and "patched".
class PatchFuzzerTest : public StrategyTest {
 protected:
  /// Returns the symptoms of the found program in a trial, separated by spaces.
  using Symptom = std::function<std::string(const Trial&)>;

  PatchFuzzerTest() {
    run_.repository = dir_.path();
    run_.flavour = "base";
    const fs::path image = dir_.path() / "build/image/default";
    fs::create_directories(image);
    write_file(image / "root.erofs", "");
    write_file(image / "image.json", "{}");
  }

  /// Returns the exit code. The search finds nothing if `symptom` is null.
  std::optional<int> try_patch(const Symptom& symptom) {
    // A pending suspect makes the fuzzer start one job although no time is left.
    FuzzState state{{.kernel = "patched"}};
    state.suspects.emplace_back();
    KernelBuild kernel;
    kernel.flavour = "patched";
    kernel.info = nlohmann::json::object();
    PatchStrategy::Options options;
    options.trials.keep_going = keep_going_;
    options.cases = {&case_};
    PatchFuzzer fuzzer(run_, state, {}, kernel, options.trials);
    options.fuzzer = &fuzzer;
    answer_ = {};
    answer_.posted_patches.title = "a patch";
    answer_.posted_patches.titles = {"a patch"};
    answer_.base_kernel_name = "stock";
    answer_.repeat_command = "o2lab try";
    PatchStrategy strategy(
        options, run_,
        {[](size_t count) { return count == 0 ? "base" : "patched"; }, {}, LineProbes({}, {}), ""},
        PatchCache(dir_.path() / "cache"), [](const auto&, const auto&) { return true; }, answer_, stop_);
    FakeWorkerPool& pool = make_pool([&](const Trial& trial) { return run_trial(trial, symptom); });
    strategy.on_start(pool);
    strategy.run(pool);
    conclusion_ = strategy.conclude(pool);
    return conclusion_.code;
  }

  CaseResult run_trial(const Trial& trial, const Symptom& symptom) {
    if (trial.test == case_.full_name())
      return breaks_case_ && trial.kernel == "patched" ? timed_out() : passed();
    const fs::path file = fuzz_trial_file(run_dir_, run_.seed + trial.repetition);
    nlohmann::json output = parse_json(read_file(file));
    output["findings"] = nlohmann::json::array();
    if (output.contains("job")) {
      EXPECT_EQ(trial.kernel, "patched");
      FuzzJob job{.counters = {.programs = 30}};
      if (symptom) job.shrunk = {found_};
      if (change_job_) change_job_(job);
      output["job"] = job;
    } else {
      for (const std::string& seen : split_words(symptom(trial)))
        output["findings"].push_back(FuzzFinding{seen, "in a repetition"});
    }
    const bool dies = dies_ && dies_(trial);
    output["finished"] = !dies;
    write_file(file, output.dump());
    return dies ? timed_out() : passed();
  }

  static Symptom on_base(const std::string& symptom, const std::string& with_patch = "wrong-data") {
    return [=](const Trial& trial) { return trial.kernel == "base" ? symptom : with_patch; };
  }
  std::string text() const { return conclusion_.files.at("answer.txt"); }
  nlohmann::json fuzzing() const { return parse_json(conclusion_.files.at("try.json")).at("fuzzing"); }

  const RegisteredCase case_ = fake_case("Mount");
  RunOptions run_;
  ShrunkFinding found_{parse_fuzz_program("volume ocfs2\nnode1 punch a length=1"),
                       {"wrong-data", "1 byte is wrong\nnode1: a stack"},
                       {"wrong-data"},
                       40,
                       true};
  std::function<void(FuzzJob&)> change_job_;
  bool breaks_case_ = false, keep_going_ = false;
  std::function<bool(const Trial&)> dies_;
  PatchTestResult answer_;
  Strategy::Conclusion conclusion_;
};

TEST_F(PatchFuzzerTest, NoFindingLeavesTheVerdictOfTheCases) {
  EXPECT_EQ(try_patch(nullptr), 0);
  EXPECT_THAT(text(), HasSubstr("The fuzzer ran 30 programs on ocfs2 in 0 s and found nothing new."));
}

TEST_F(PatchFuzzerTest, FindingOfThePatchedKernelAloneIsARegression) {
  EXPECT_EQ(try_patch(on_base("")), 1);
  EXPECT_THAT(text(), StartsWith(R"(It breaks a program that the fuzzer has found:

  wrong-data: 1 byte is wrong

Repeated, it failed 5 of 5 times with the patch, 0 of 5 without.

The program, from findings/wrong-data-punch/steps.sh:
  volume ocfs2 nodes=1 block=4096 cluster=4096
  node1 punch a offset=0 length=1

The fuzzer ran 30 programs on ocfs2 in 0 s.
)"));
  const nlohmann::json finding = fuzzing().at("findings").at(0);
  EXPECT_EQ(finding.at("state"), "regression");
  EXPECT_THAT(read_file(finding.at("script").get<std::string>()), HasSubstr("node1 punch a"));
  EXPECT_THAT(conclusion_.html_section, HasSubstr("confirmed on new nodes, not on the baseline"));
}

TEST_F(PatchFuzzerTest, FindingThatTheBaseHasTooIsNotBlamedOnThePatch) {
  EXPECT_EQ(try_patch(on_base("wrong-data")), 0);
  EXPECT_EQ(fuzzing().at("findings").at(0).at("state"), "also_on_base");
}

TEST_F(PatchFuzzerTest, RaceThatTheBaseShowsOnlyInALaterPairIsNotBlamedOnThePatch) {
  int base_runs = 0;
  EXPECT_EQ(try_patch([&](const Trial& trial) {
              return trial.kernel == "base" && ++base_runs < 4 ? "" : "wrong-data";
            }),
            0);
}

TEST_F(PatchFuzzerTest, RareFindingOfTheBaseDoesNotClearAPatchThatMakesItCertain) {
  int base_runs = 0;
  EXPECT_EQ(try_patch([&](const Trial& trial) {
              return trial.kernel == "base" && base_runs++ % 4 != 0 ? "" : "wrong-data";
            }),
            1);
}

TEST_F(PatchFuzzerTest, FindingThatDoesNotRecurIsNamedAndInconclusive) {
  EXPECT_EQ(try_patch([](const Trial&) { return ""; }), 4);
  EXPECT_THAT(text(),
              StartsWith("Inconclusive: the fuzzer has found this with the patch:\n\n  wrong-data: "));
  EXPECT_THAT(text(), HasSubstr("failed 0 of 5 times with the patch"));
}

TEST_F(PatchFuzzerTest, OtherFailureOnTheBaseIsInconclusiveUnlessThePatchedKernelHasItToo) {
  EXPECT_EQ(try_patch(on_base("punch-hangs")), 4);
  EXPECT_EQ(fuzzing().at("findings").at(0).at("state"), "masked_on_base");
  EXPECT_EQ(try_patch(on_base("fsck-fails", "wrong-data fsck-fails")), 1);
}

TEST_F(PatchFuzzerTest, KernelReportOfTheBaseDoesNotClearAFindingThatOnlyCameWithIt) {
  found_.symptoms = {"wrong-data", "kernel-OCFS2-ERROR"};
  EXPECT_EQ(try_patch([](const Trial&) { return "kernel-OCFS2-ERROR"; }), 4);
  EXPECT_EQ(fuzzing().at("findings").at(0).at("state"), "masked_on_base");
}

TEST_F(PatchFuzzerTest, PatchIsNotBlamedForWhatTheBaseNeverReaches) {
  found_.finding.symptom = "fsck-X";
  found_.symptoms = {"fsck-X"};
  int patched_runs = 0;
  EXPECT_EQ(try_patch([&](const Trial& trial) {
              return trial.kernel == "base" || ++patched_runs == 1 ? "punch-hangs" : "fsck-X";
            }),
            4);
  EXPECT_EQ(fuzzing().at("findings").at(0).at("state"), "masked_on_base");
}

TEST_F(PatchFuzzerTest, SingleHangOfTheBaseDoesNotClearThePatch) {
  found_.finding.symptom = "punch-hangs";
  found_.symptoms = {"punch-hangs"};
  int base_runs = 0;
  EXPECT_EQ(try_patch([&](const Trial& trial) {
              return trial.kernel == "base" && ++base_runs > 1 ? "" : "punch-hangs";
            }),
            1);
  EXPECT_THAT(text(), testing::ContainsRegex("times with the patch, 1 of [0-9]+ without"));
}

TEST_F(PatchFuzzerTest, LaterJobDoesNotAddAFindingAgain) {
  // A pending suspect makes the fuzzer start another job.
  int jobs = 0;
  change_job_ = [&](FuzzJob& job) {
    if (++jobs == 1) job.suspects.push_back({found_.program, found_.program, found_.finding});
  };
  keep_going_ = true;
  EXPECT_EQ(try_patch(on_base("wrong-data", "wrong-data fsck-X")), 1);
  EXPECT_EQ(jobs, 2);
  EXPECT_EQ(fuzzing().at("findings").size(), 1U);
}

TEST_F(PatchFuzzerTest, InconclusiveFindingIsNotReportedAsAbsentFromTheBase) {
  EXPECT_EQ(try_patch(on_base("", "")), 4);
  EXPECT_THAT(read_file(run_dir_ / "findings/wrong-data-punch/report.txt"),
              testing::Not(HasSubstr("on the baseline")));
}

TEST_F(PatchFuzzerTest, KernelReportStandsForItsConsequences) {
  found_.finding.symptom = "kernel-OCFS2-ERROR";
  found_.symptoms = {"kernel-OCFS2-ERROR", "wrong-data", "fsck-fails"};
  EXPECT_EQ(try_patch([](const Trial&) { return "kernel-OCFS2-ERROR"; }), 0);
  EXPECT_EQ(try_patch([](const Trial& trial) { return trial.kernel == "base" ? "" : "kernel-OCFS2-ERROR"; }),
            1);
}

TEST_F(PatchFuzzerTest, KernelReportDoesNotStandForAHangAfterIt) {
  found_.finding.symptom = "kernel-OCFS2-ERROR";
  found_.symptoms = {"kernel-OCFS2-ERROR", "umount-hangs"};
  EXPECT_EQ(try_patch([](const Trial&) { return "kernel-OCFS2-ERROR"; }), 4);
}

TEST_F(PatchFuzzerTest, SingleHungTaskOfTheBaseDoesNotClearThePatch) {
  const std::string report = "kernel-hung-task-o2work-in-ocfs2_cluster_lock";
  found_.finding.symptom = report;
  found_.symptoms = {report};
  int base_runs = 0;
  EXPECT_EQ(try_patch([&](const Trial& trial) {
              return trial.kernel == "base" && ++base_runs > 1 ? std::string() : report;
            }),
            1);
}

TEST_F(PatchFuzzerTest, SimilarSymptomOnTheBaseDoesNotClearThePatch) {
  EXPECT_EQ(try_patch(on_base("wrong-size")), 4);
  found_.finding.symptom = "fsck-EXTENT_OVERLAP";
  found_.symptoms = {"fsck-EXTENT_OVERLAP"};
  EXPECT_EQ(try_patch(on_base("fsck-orphan", "fsck-EXTENT_OVERLAP")), 4);
  EXPECT_EQ(try_patch(on_base("fsck-orphan", "fsck-EXTENT_OVERLAP fsck-orphan")), 1);
}

TEST_F(PatchFuzzerTest, RaceOfTheBaseMayChangeItsSymptom) {
  int base_runs = 0;
  EXPECT_EQ(try_patch([&](const Trial& trial) {
              return trial.kernel == "base" && ++base_runs < 3 ? "lost-data" : "wrong-data";
            }),
            0);
  found_.finding.symptom = "punch-hangs";
  found_.symptoms = {"punch-hangs"};
  EXPECT_EQ(try_patch(on_base("read-hangs", "write-hangs")), 0);
}

TEST_F(PatchFuzzerTest, HangOfTheBaseAtUnmountClearsNoHangOfAnEarlierCall) {
  found_.finding.symptom = "punch-hangs";
  found_.symptoms = {"punch-hangs"};
  EXPECT_EQ(try_patch(on_base("umount-hangs", "punch-hangs")), 4);
  found_.finding.symptom = "umount-hangs";
  found_.symptoms = {"umount-hangs"};
  EXPECT_EQ(try_patch(on_base("umount-hangs", "umount-hangs")), 0);
}

TEST_F(PatchFuzzerTest, FurtherSymptomWithThePatchIsARegression) {
  EXPECT_EQ(try_patch(on_base("wrong-data", "wrong-data fsck-INODE_COUNT")), 1);
  EXPECT_THAT(text(), HasSubstr("has found:\n\n  fsck-INODE_COUNT: in a repetition\n"));
  EXPECT_THAT(text(), HasSubstr("failed 5 of 5 times with the patch, 0 of 5 without"));
  EXPECT_THAT(read_file(run_dir_ / "findings/wrong-data-punch/bug.toml"), HasSubstr("fsck-INODE_COUNT"));
}

TEST_F(PatchFuzzerTest, SingleCrashWithThePatchIsNotClearedByAnotherBugOfTheBase) {
  int patched_runs = 0;
  EXPECT_EQ(try_patch([&](const Trial& trial) {
              return trial.kernel == "patched" && ++patched_runs == 1 ? "kernel-BUG" : "wrong-data";
            }),
            4);
  EXPECT_THAT(text(), HasSubstr("with the patch:\n\n  kernel-BUG: "));
}

TEST_F(PatchFuzzerTest, FindingThatResemblesABugOfTheBaseIsComparedToo) {
  ShrunkFinding similar = found_;
  similar.program = parse_fuzz_program("volume ocfs2\nnode1 punch a length=2");
  ASSERT_TRUE(is_duplicate_of(found_, similar));
  change_job_ = [&](FuzzJob& job) { job.shrunk = {found_, similar, found_}; };
  EXPECT_EQ(try_patch([](const Trial& trial) {
              return trial.kernel == "base" && trial.as != "WrongDataPunch" ? "" : "wrong-data";
            }),
            1);
  EXPECT_THAT(text(), HasSubstr("findings/wrong-data-punch-2/steps.sh"));
  EXPECT_EQ(fuzzing().at("findings").size(), 2U);
}

TEST_F(PatchFuzzerTest, RaceThatDependsOnTheCheckpointIsNotBlamedOnThePatch) {
  const auto passes_from_checkpoint_of_base = [](const Trial& trial) {
    return trial.kernel == "base" && !trial.is_independent ? "" : "wrong-data";
  };
  const auto fails_from_patched_checkpoint = [](const Trial& trial) {
    return trial.kernel == "patched" && !trial.is_independent ? "wrong-data" : "";
  };
  EXPECT_EQ(try_patch(passes_from_checkpoint_of_base), 0);
  EXPECT_EQ(try_patch(fails_from_patched_checkpoint), 4);
}

TEST_F(PatchFuzzerTest, FindingThatNeverRanOnTheBaseIsNotCalledNew) {
  change_job_ = [&](FuzzJob& job) {
    job.shrunk.push_back(
        {found_.program, {"wrong-xattr", "a bug of the baseline"}, {"wrong-xattr"}, 40, true});
  };
  EXPECT_EQ(try_patch(on_base("")), 1);
  EXPECT_THAT(text(), testing::Not(HasSubstr("wrong-xattr")));
  EXPECT_THAT(text(), HasSubstr("Not tried on the baseline: 1"));
  EXPECT_EQ(fuzzing().at("findings").at(1).at("state"), "not_compared");
}

TEST_F(PatchFuzzerTest, InterruptedRunNamesTheFindingThatIsNotShrunkYet) {
  change_job_ = [&](FuzzJob& job) {
    job.suspects.push_back({found_.program, found_.program, {"kernel-BUG", "node 1: kernel BUG"}, true});
    stop_.raise();
  };
  EXPECT_EQ(try_patch(nullptr), 4);
  EXPECT_THAT(text(),
              HasSubstr("  kernel-BUG: node 1: kernel BUG\n\nIt has not been repeated on the baseline"));
  EXPECT_THAT(text(), testing::Not(HasSubstr("nothing new")));
}

TEST_F(PatchFuzzerTest, SearchThatCannotMountOnEitherKernelIsInconclusive) {
  found_.finding.symptom = "mount-fails-EINVAL";
  found_.symptoms = {"mount-fails-EINVAL"};
  change_job_ = [](FuzzJob& job) { job.counters.programs = 0; };
  EXPECT_EQ(try_patch([](const Trial&) { return "mount-fails-EINVAL"; }), 4);
  EXPECT_THAT(text(), StartsWith("Inconclusive: the fuzzer has run no program."));
}

TEST_F(PatchFuzzerTest, FailuresThatTheSearchSkipsAreCounted) {
  change_job_ = [](FuzzJob& job) { job.counters.hits = {{"one-bug", 2}, {"other-bug", 5}}; };
  EXPECT_EQ(try_patch(nullptr), 0);
  EXPECT_THAT(text(), HasSubstr("skipped 7 failures"));
  EXPECT_EQ(fuzzing().at("skipped").at("other-bug"), 5);
}

TEST_F(PatchFuzzerTest, AnswerCountsWhatWasNotTested) {
  change_job_ = [](FuzzJob& job) {
    job.counters = {.programs = 30, .avoided = {{"old", 26}}, .steered_programs = 26, .unchecked_volumes = 1};
  };
  EXPECT_EQ(try_patch(nullptr), 0);
  EXPECT_THAT(fmt::format("{}", fmt::join(split_words(text()), " ")),
              HasSubstr("26 programs omitted operations that crash or hang the kernel."));
  EXPECT_THAT(text(), HasSubstr("\nNot checked: fsck could not check 1 volume.\n"));
  EXPECT_EQ(fuzzing().at("avoided").at("old"), 26);
}

TEST_F(PatchFuzzerTest, UnexecutedLinesFollowTheVerdictThatRefersToThem) {
  ASSERT_EQ(try_patch(nullptr), 0);
  LineCoverage& line = answer_.changed_line_coverage.emplace_back();
  line.changed_line.file = "fs/ocfs2/file.c";
  line.changed_line.line = 7;
  line.fully_probed = true;
  answer_.linux_version = "6.12";
  EXPECT_THAT(format_patch_summary(answer_),
              HasSubstr("without it.\n\n  fs/ocfs2/file.c:7\n\nThe fuzzer ran"));
}

TEST_F(PatchFuzzerTest, TrialThatDoesNotFinishIsInconclusive) {
  dies_ = [](const Trial& trial) { return trial.kernel == "base"; };
  EXPECT_EQ(try_patch(on_base("")), 4);
  dies_ = [](const Trial&) { return true; };
  EXPECT_EQ(try_patch(nullptr), 4);
  EXPECT_THAT(text(), StartsWith("Inconclusive: the fuzzer did not finish:"));
}

TEST_F(PatchFuzzerTest, BrokenCaseEndsTheRunBeforeTheFuzzerUnlessItIsToKeepGoing) {
  breaks_case_ = true;
  EXPECT_EQ(try_patch(on_base("")), 1);
  EXPECT_TRUE(fuzzing().is_null());
  keep_going_ = true;
  EXPECT_EQ(try_patch(on_base("")), 1);
  EXPECT_THAT(text(), StartsWith("It breaks Fake.Mount"));
  EXPECT_THAT(text(), HasSubstr("\n  broken: wrong-data: 1 byte is wrong\n"));
}

TEST(PatchFuzzer, ChangedFilesSelectTheFileSystem) {
  EXPECT_EQ(file_system_to_fuzz({"fs/gfs2/file.c", "include/uapi/linux/gfs2_ondisk.h"}), "gfs2");
  EXPECT_EQ(file_system_to_fuzz({"fs/dlm/lock.c"}), "gfs2");
  EXPECT_EQ(file_system_to_fuzz({"fs/dlm/lock.c", "fs/ocfs2/file.c"}), "ocfs2");
  EXPECT_EQ(file_system_to_fuzz({"mm/filemap.c"}), "ocfs2");
}

}  // namespace o2lab::patch_fuzzer_test
