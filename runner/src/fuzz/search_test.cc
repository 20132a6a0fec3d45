// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/search.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fuzz/host_target_for_test.h"

namespace o2lab {
namespace fuzz_search_test {

using testing::IsEmpty;
using testing::SizeIs;

/// The host with a planted bug: after `trigger`, the next check finds one link too many, or hangs.
class BuggyTarget : public HostFuzzTarget {
 public:
  explicit BuggyTarget(std::set<Op> triggers, bool hangs = false) : hangs_(hangs) {
    tamper = [this, triggers = std::move(triggers)](const FuzzOperation& call, FuzzCallResult& result) {
      is_armed_ = (is_armed_ && call.kind != Op::begin) || triggers.contains(call.kind);
      if (!is_armed_ || call.kind != Op::check || result.error != 0) return;
      ++result.values.at(1);
      has_hung = hangs_;
    };
  }
  std::vector<FuzzFinding> run(std::span<const FuzzCall> calls,
                               std::vector<FuzzCallResult>& results) override {
    EXPECT_FALSE(has_hung);
    HostFuzzTarget::run(calls, results);
    if (!has_hung) return {};
    results.clear();
    return {{"check-hangs", "planted"}};
  }
  bool is_usable() const override { return !has_hung; }

  bool has_hung = false;

 private:
  const bool hangs_;
  bool is_armed_ = false;
};

/// A target whose findings are a function of the calls. It stays usable after a hang.
class ScriptedTarget : public HostFuzzTarget {
 public:
  using Script = std::function<std::vector<FuzzFinding>(const std::set<Op>&)>;
  explicit ScriptedTarget(Script script) : script_(std::move(script)) {}
  std::vector<FuzzFinding> run(std::span<const FuzzCall> calls,
                               std::vector<FuzzCallResult>& results) override {
    HostFuzzTarget::run(calls, results);
    std::set<Op> kinds;
    for (const FuzzCall& call : calls) kinds.insert(call.operation.kind);
    return script_(kinds);
  }

 private:
  const Script script_;
};

/// None of these operations can make a file inaccessible to an ordinary user.
FuzzSearchOptions small_search() {
  FuzzSearchOptions out{.programs_per_volume = 6};
  out.volume = FuzzVolume{.nodes = 2, .block = 1024, .features = {"metaecc"}};
  for (const FuzzOperationInfo& info : fuzz_operations())
    if (info.kind != Op::write && info.kind != Op::truncate && info.kind != Op::flock &&
        info.kind != Op::read)
      out.mix.excluded.insert(info.kind);
  return out;
}

FuzzJob small_job(std::vector<KnownFuzzBug> known = {}) {
  return {.seed = 1, .end_volume = 3, .seconds = 3600, .known = std::move(known)};
}

TEST(FuzzSearch, ShrinksAFindingOnceAndCountsItsRepetitions) {
  BuggyTarget target({Op::flock});
  FuzzJob job = small_job();
  job.end_volume = 10;
  run_fuzz_job(target, job, small_search());
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_THAT(text_of(job.shrunk[0].program),
              testing::MatchesRegex("volume ocfs2 nodes=1 block=4096 cluster=4096\nnode1 flock [^\n]*\n"));
  EXPECT_EQ(name_of(job.shrunk[0]), "wrong-link-count-flock");
  EXPECT_GT(job.counters.hits["wrong-link-count-flock"], 0);
}

TEST(FuzzSearch, AKnownBugDoesNotHideAnotherWithTheSameSymptom) {
  const KnownFuzzBug known{
      .bug = "old", .file_system = "ocfs2", .symptom = "wrong-link-count", .operations = {"flock"}};
  BuggyTarget only_known({Op::flock});
  FuzzJob job = small_job({known});
  run_fuzz_job(only_known, job, small_search());
  EXPECT_THAT(job.shrunk, IsEmpty());
  EXPECT_GT(job.counters.hits["old"], 0);

  BuggyTarget both({Op::flock, Op::truncate});
  const FuzzProgram program =
      parse_fuzz_program("volume ocfs2\nnode1 flock a level=1\nnode1 truncate a size=5");
  job = small_job({known});
  job.end_volume = 0;
  job.suspects.push_back({program, program, {"wrong-link-count", ""}});
  run_fuzz_job(both, job, small_search());
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_EQ(name_of(job.shrunk[0]), "wrong-link-count-truncate");
}

TEST(FuzzSearch, ReportsTheWholeProgramWhenTheTimeForShrinkingIsUsedUp) {
  BuggyTarget target({Op::flock});
  const FuzzProgram program =
      parse_fuzz_program("volume ocfs2\nnode1 flock a level=1\nnode1 truncate a size=5");
  FuzzJob job = small_job();
  job.end_volume = 0;
  job.suspects.push_back(
      {.program = program, .history = program, .finding = {"wrong-link-count", ""}, .seconds = 3600});
  run_fuzz_job(target, job, small_search());
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_EQ(job.shrunk[0].program, program);
}

TEST(FuzzSearch, CountsTheOperationsThatItRemoves) {
  BuggyTarget target({Op::flock});
  FuzzJob job = small_job({{.bug = "old", .file_system = "ocfs2", .symptom = "", .operations = {"flock"}}});
  run_fuzz_job(target, job, small_search());
  EXPECT_GE(job.counters.removed_operations, job.counters.steered_programs);
  EXPECT_GT(job.counters.removed_operations, 0);
  EXPECT_GT(job.counters.drawn_operations, job.counters.removed_operations);
}

TEST(FuzzSearch, CanEndAtTheFirstFinding) {
  BuggyTarget target({Op::flock});
  FuzzJob job = small_job();
  job.end_volume = 1000;
  job.ends_at_finding = true;
  run_fuzz_job(target, job, small_search());
  EXPECT_THAT(job.shrunk, SizeIs(1));
  EXPECT_THAT(job.counters.hits, IsEmpty());
  EXPECT_GT(job.counters.successes["flock"], 0);
}

TEST(FuzzSearch, ShrinksAHangOverManyLabs) {
  BuggyTarget target({Op::flock}, true);
  FuzzJob job = small_job();
  int labs = 0;
  for (; job.shrunk.empty() && labs < 60; ++labs) {
    target.has_hung = false;
    run_fuzz_job(target, job, small_search());
    job = nlohmann::json(job).get<FuzzJob>();
  }
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_GT(labs, 2);
  EXPECT_THAT(job.shrunk[0].program.operations, SizeIs(1));
}

TEST(FuzzSearch, TriesFewCandidatesThatKillANode) {
  // The bug needs every operation, so that the shrinker would try to remove each.
  constexpr int kCloses = 30;
  HostFuzzTarget target;
  int kills = 0, closes = 0;
  target.tamper = [&](const FuzzOperation& call, FuzzCallResult& result) {
    if (call.kind == Op::begin && call.argument != 0) closes = 0;
    closes += call.kind == Op::close ? 1 : 0;
    kills += call.kind == Op::kill ? 1 : 0;
    if (call.kind == Op::mount && closes == kCloses) result.error = EIO;
  };
  FuzzProgram program;
  program.operations.assign(kCloses, {.kind = Op::close});
  program.operations.push_back({.kind = Op::kill});
  FuzzJob job{.suspects = {{program, program, {"mount-fails-EIO", ""}}}};
  run_fuzz_job(target, job, {});
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_TRUE(job.shrunk[0].is_reproducible);
  EXPECT_LT(kills, 20);
}

TEST(FuzzSearch, MostProgramsAvoidAKnownHang) {
  const auto flock_count = [](const std::string& symptom) {
    HostFuzzTarget target;
    FuzzJob job =
        small_job({{.bug = "old", .file_system = "ocfs2", .symptom = symptom, .operations = {"flock"}}});
    job.end_volume = 8;
    run_fuzz_job(target, job, small_search());
    EXPECT_EQ(job.counters.steered_programs > 0, symptom == ".*-hangs");
    EXPECT_EQ(job.counters.avoided["old"], job.counters.steered_programs);
    EXPECT_EQ(job.counters.unchecked_volumes, 0);
    return job.counters.successes["flock"];
  };
  EXPECT_LT(2 * flock_count(".*-hangs"), flock_count("lost-data"));
}

TEST(FuzzSearch, TheFreeSpaceDoesNotChangeAFixedSetOfPrograms) {
  const auto counters_of = [](bool has_space) {
    HostFuzzTarget target;
    target.has_space = has_space;
    FuzzJob job = small_job();
    run_fuzz_job(target, job, small_search());
    return job.counters;
  };
  const FuzzCounters full = counters_of(false);
  EXPECT_EQ(full.programs, 18);
  EXPECT_EQ(full.successes.at("write"), counters_of(true).successes.at("write"));
}

TEST(FuzzSearch, CanAvoidAKnownHangInEveryProgram) {
  HostFuzzTarget target;
  FuzzJob job =
      small_job({{.bug = "old", .file_system = "ocfs2", .symptom = ".*-hangs", .operations = {"flock"}}});
  job.end_volume = 8;
  FuzzSearchOptions options = small_search();
  options.always_avoids_known_crashes = true;
  run_fuzz_job(target, job, options);
  EXPECT_EQ(job.counters.successes["flock"], 0);
}

TEST(FuzzSearch, CountsTheVolumesThatAKnownErrorLeavesUnchecked) {
  class FailingTarget : public HostFuzzTarget {
    std::vector<FuzzFinding> run(std::span<const FuzzCall>, std::vector<FuzzCallResult>&) override {
      return {{"kernel-OCFS2-ERROR", "old"}};
    }
  } target;
  FuzzJob job = small_job({{.bug = "old", .file_system = "ocfs2", .symptom = "kernel-.*", .detail = "old"}});
  run_fuzz_job(target, job, small_search());
  EXPECT_THAT(job.shrunk, IsEmpty());
  EXPECT_GT(job.counters.volumes, 0);
  EXPECT_EQ(job.counters.unchecked_volumes, job.counters.volumes);
}

/// fsck aborts with a new cause after a truncate and a flock, and with an old one after a flock alone.
class AbortingFsckTarget : public HostFuzzTarget {
 public:
  AbortingFsckTarget() {
    tamper = [this](const FuzzOperation& call, FuzzCallResult&) { kinds_.insert(call.kind); };
  }
  std::vector<FuzzFinding> finish_volume(bool check) override {
    const std::set<Op> kinds = std::exchange(kinds_, {});
    if (!check || !kinds.contains(Op::flock)) return {};
    return {{"fsck-fails", kinds.contains(Op::truncate) ? "new" : "old"}};
  }

 private:
  std::set<Op> kinds_;
};

TEST(FuzzSearch, AKnownAbortOfFsckNeitherHidesANewOneNorCountsAsACheck) {
  AbortingFsckTarget target;
  const KnownFuzzBug known{.bug = "old", .file_system = "ocfs2", .symptom = "fsck-fails", .detail = "old"};
  FuzzJob job = small_job({known});
  run_fuzz_job(target, job, small_search());
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_EQ(job.shrunk[0].finding.detail, "new");
  EXPECT_GT(job.counters.unchecked_volumes, 0);
}

TEST(FuzzSearch, AHangOfACandidateIsAFindingToo) {
  BuggyTarget target({Op::flock}, true);
  const FuzzProgram program = parse_fuzz_program("volume ocfs2\nnode1 flock a level=1");
  FuzzJob job{.suspects = {{program, program, {"lost-data", ""}}}};
  run_fuzz_job(target, job, {});
  ASSERT_THAT(job.suspects, SizeIs(2));
  EXPECT_EQ(job.suspects[1].finding.symptom, "check-hangs");
}

TEST(FuzzSearch, ShrinkingDoesNotTurnACrashIntoAnotherWithTheSameTitle) {
  class TwoCrashes : public HostFuzzTarget {
    std::vector<FuzzFinding> run(std::span<const FuzzCall> calls, std::vector<FuzzCallResult>&) override {
      const bool truncates =
          std::ranges::any_of(calls, [](const FuzzCall& one) { return one.operation.kind == Op::truncate; });
      return {{"kernel-BUG", "", truncates ? "new" : "old"}};
    }
  } target;
  const FuzzProgram program = parse_fuzz_program("volume ocfs2\nnode1 stat a\nnode1 truncate a size=5");
  FuzzJob job{.known = {{.bug = "old", .file_system = "ocfs2", .symptom = "kernel-BUG", .origin = "old"}},
              .suspects = {{program, program, {"kernel-BUG", "", "new"}}}};
  run_fuzz_job(target, job, {});
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_EQ(name_of(job.shrunk[0]), "kernel-bug-truncate");
}

TEST(FuzzSearch, AFindingThatDoesNotComeAgainKeepsItsHistory) {
  HostFuzzTarget target;
  const FuzzProgram program = parse_fuzz_program("volume ocfs2\nnode1 truncate a size=5");
  const FuzzProgram history =
      parse_fuzz_program("volume ocfs2\nnode1 close a\nnext-program\nnode1 truncate a size=5");
  FuzzJob job{.suspects = {{program, history, {"lost-data", ""}}}};
  run_fuzz_job(target, job, {});
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_FALSE(job.shrunk[0].is_reproducible);
  EXPECT_EQ(job.shrunk[0].program, history);
}

TEST(FuzzSearch, ShrinkingDoesNotAddTheTriggerOfAKnownBug) {
  BuggyTarget target({Op::write, Op::truncate});
  const FuzzProgram program = parse_fuzz_program("volume ocfs2\nnode1 truncate a size=5");
  FuzzJob job{.known = {{.bug = "old",
                         .file_system = "ocfs2",
                         .symptom = "wrong-link-count",
                         .operations = {"write"}}},
              .suspects = {{program, program, {"wrong-link-count", ""}}}};
  run_fuzz_job(target, job, {});
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_EQ(name_of(job.shrunk[0]), "wrong-link-count-truncate");
}

TEST(FuzzSearch, ShrinkingDoesNotTurnAHangIntoAKnownOne) {
  ScriptedTarget target([](const std::set<Op>& kinds) {
    return std::vector{kinds.contains(Op::flock) ? FuzzFinding{"flock-hangs", "new stack"}
                                                 : FuzzFinding{"umount-hangs", "old stack"}};
  });
  const FuzzProgram program = parse_fuzz_program("volume ocfs2\nnode1 close a\nnode1 flock a level=1");
  FuzzJob job{.known = {{.bug = "old", .file_system = "ocfs2", .symptom = "umount-hangs", .detail = "old"}},
              .suspects = {{program, program, {"flock-hangs", "new stack"}, true}}};
  run_fuzz_job(target, job, {});
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_EQ(job.shrunk[0].finding.symptom, "flock-hangs");
}

TEST(FuzzSearch, AKnownBugOfAnEarlierProgramDoesNotExplainARareFinding) {
  BuggyTarget target({Op::flock});
  const FuzzProgram program = parse_fuzz_program("volume ocfs2\nnode1 truncate a size=5");
  const FuzzProgram history =
      parse_fuzz_program("volume ocfs2\nnode1 flock a level=1\nnext-program\nnode1 truncate a size=5");
  FuzzJob job{.known = {{.bug = "old",
                         .file_system = "ocfs2",
                         .symptom = "wrong-link-count",
                         .operations = {"flock"}}},
              .suspects = {{program, history, {"wrong-link-count", ""}}}};
  run_fuzz_job(target, job, {});
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_FALSE(job.shrunk[0].is_reproducible);
  // Otherwise `o2lab try` would see the symptom on the base too.
  EXPECT_FALSE(job.shrunk[0].program.contains(Op::flock));
}

TEST(FuzzSearch, AKnownErrorHidesItsConsequencesButNotACrash) {
  ScriptedTarget target([](const std::set<Op>&) {
    return std::vector<FuzzFinding>{{"kernel-OCFS2-ERROR", "old"}, {"lost-data", ""}, {"kernel-BUG", ""}};
  });
  FuzzJob job =
      small_job({{.bug = "old", .file_system = "ocfs2", .symptom = "kernel-OCFS2-ERROR", .detail = "old"}});
  job.ends_at_finding = true;
  run_fuzz_job(target, job, small_search());
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_EQ(job.shrunk[0].finding.symptom, "kernel-BUG");
}

TEST(FuzzSearch, ARunThatAKnownHangHasEndedDoesNotShowThatATriggerIsNeeded) {
  int runs = 0;
  ScriptedTarget target([&](const std::set<Op>&) {
    return std::vector{++runs == 1 ? FuzzFinding{"umount-hangs", "old"} : FuzzFinding{"lost-data", ""}};
  });
  const FuzzProgram program = parse_fuzz_program("volume ocfs2\nnode1 flock a level=1\nnode1 close a");
  FuzzJob job{.known = {{.bug = "a", .file_system = "ocfs2", .symptom = "lost-data", .operations = {"flock"}},
                        {.bug = "b", .file_system = "ocfs2", .symptom = "umount-hangs", .detail = "old"}},
              .suspects = {{program, program, {"lost-data", ""}}}};
  run_fuzz_job(target, job, {});
  EXPECT_THAT(job.shrunk, SizeIs(1));
}

TEST(FuzzSearch, TheUnmountAfterACandidateIsJudgedLikeAnyOther) {
  class FailingUnmount : public HostFuzzTarget {
   public:
    explicit FailingUnmount(std::string symptom) : symptom_(std::move(symptom)) {}
    std::vector<FuzzFinding> finish_volume(bool) override {
      is_usable_ = false;
      return {{symptom_, "old"}};
    }
    bool is_usable() const override { return is_usable_; }

   private:
    const std::string symptom_;
    bool is_usable_ = true;
  };
  const auto suspects_after = [](const std::string& symptom) {
    FailingUnmount target(symptom);
    const FuzzProgram program = parse_fuzz_program("volume ocfs2\nnode1 flock a level=1\nnode1 close a");
    FuzzJob job{
        .known = {{.bug = "a", .file_system = "ocfs2", .symptom = "lost-data", .operations = {"flock"}},
                  {.bug = "b", .file_system = "ocfs2", .symptom = "umount-hangs", .detail = "old"}},
        .suspects = {{program, program, {"lost-data", ""}}}};
    run_fuzz_job(target, job, {});
    return job.suspects.size();
  };
  EXPECT_EQ(suspects_after("umount-hangs"), 0U);
  EXPECT_EQ(suspects_after("umount-fails-EBUSY"), 1U);
}

TEST(FuzzRunner, AProgramCannotUseTheFileHandlesOfAnEarlierOne) {
  HostFuzzTarget target;
  FuzzRunner runner(target);
  const auto opened_handles = [&](const std::string& operations) {
    runner.run(parse_fuzz_program("volume ocfs2 nodes=2\n" + operations +
                                  "node1 open-handle a\nnode2 open-handle a"));
    return runner.take_successes()["open-handle"];
  };
  if (opened_handles("node1 truncate a size=1\nnode1 save-handle a\nnode2 save-handle a\n") == 0)
    GTEST_SKIP() << "this user or file system cannot open a file by its handle";
  // There is no file to save a handle of.
  EXPECT_EQ(opened_handles("node1 save-handle a\n"), 0);
}

}  // namespace fuzz_search_test
}  // namespace o2lab
