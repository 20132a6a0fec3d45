// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/model.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "fuzz/host_target_for_test.h"

namespace o2lab {
namespace fuzz_model_test {

using testing::ElementsAre;
using testing::IsEmpty;

/// O2LAB_MODEL_VOLUMES=1000 makes this a thorough test, for changes to the model.
TEST(FuzzModel, AgreesWithTheFileSystemOfTheHost) {
  const char* setting = std::getenv("O2LAB_MODEL_VOLUMES");
  const int volumes = parse_number<int>(setting == nullptr ? "" : setting).value_or(12);
  HostFuzzTarget target;
  const FuzzMix mix{.excluded = target.unavailable_operations()};
  target.has_space = false;  // the host may be nearly full
  FuzzRunner runner(target);
  for (int number = 0; number < volumes; ++number) {
    FuzzRandom random(1, static_cast<uint64_t>(number));
    FuzzVolume volume = draw_fuzz_volume(random, number % 4 == 3 ? "gfs2" : "ocfs2");
    volume.cluster = std::min<int64_t>(volume.cluster, 16384);
    for (int i = 0; i < 10; ++i) {
      const FuzzProgram program{volume, draw_fuzz_program(random, volume, mix)};
      for (const FuzzFinding& finding : runner.run(program))
        FAIL() << finding.text() << "\n" << text_of(program) << runner.last_trace();
    }
  }
  EXPECT_GT(runner.call_count(), volumes * 200);
}

/// Returns the symptoms of a program on the host, after `change` has altered the first result of `kind`.
std::vector<std::string> symptoms_of(const std::string& operations, Op kind,
                                     const std::function<void(FuzzCallResult&)>& change,
                                     const std::string& volume = "ocfs2 nodes=2 options=barrier=1") {
  HostFuzzTarget target;
  FuzzRunner runner(target);
  const FuzzProgram program = parse_fuzz_program("volume " + volume + "\n" + operations);
  EXPECT_THAT(runner.run(program), IsEmpty()) << operations;
  bool is_planted = false;
  target.tamper = [&](const FuzzOperation& call, FuzzCallResult& result) {
    if (call.kind == kind && !std::exchange(is_planted, true)) change(result);
  };
  std::vector<std::string> out;
  for (const FuzzFinding& finding : runner.run(program)) out.push_back(finding.symptom);
  return out;
}

std::function<void(FuzzCallResult&)> set_value(size_t index, int64_t value) {
  return [=](FuzzCallResult& result) { result.values.at(index) = value; };
}

std::function<void(FuzzCallResult&)> set_result(int error, std::vector<int64_t> values = {}) {
  return [error, values = std::move(values)](FuzzCallResult& result) {
    result = {error, result.started_ns, values};
  };
}

TEST(FuzzModel, CatchesWrongData) {
  const std::string program = "node1 write a offset=100 length=50 byte=7\nnode2 read a offset=0 length=999\n";
  EXPECT_THAT(symptoms_of(program, Op::read, set_value(2, kStaleByte)), ElementsAre("stale-data"));
  EXPECT_THAT(symptoms_of(program, Op::read, set_value(4, 0)), ElementsAre("lost-data"));
  EXPECT_THAT(symptoms_of(program, Op::read, set_value(4, 8)), ElementsAre("wrong-data"));
  EXPECT_THAT(symptoms_of(program, Op::read, set_result(0, {150, 101, 0, 49, 7})), ElementsAre("lost-data"));
  EXPECT_THAT(symptoms_of(program, Op::read, set_result(0, {100, 100, 0})), ElementsAre("wrong-size"));
  EXPECT_THAT(symptoms_of(program, Op::write, set_value(0, 49)), ElementsAre("short-write"));
  EXPECT_THAT(symptoms_of(program, Op::read, set_result(EIO)), ElementsAre("read-fails-EIO"));
  EXPECT_THAT(symptoms_of(program, Op::write, set_result(ENOSPC)), ElementsAre("write-fails-ENOSPC"));
  EXPECT_THAT(symptoms_of(program + "node1 seek-data a", Op::seek_data, set_result(0, {0, 120})),
              ElementsAre("data-in-hole"));
}

TEST(FuzzModel, CatchesDataThatHasMovedWithinAWrite) {
  const std::string program =
      "node1 write a offset=0 length=31 byte=0x6e pieces=3\nnode2 read a offset=0 length=99\n";
  EXPECT_THAT(symptoms_of(program, Op::read, set_result(0, {31, 10, 0x6e, 10, 0xff, 11, 0x70})), IsEmpty());
  EXPECT_THAT(symptoms_of(program, Op::read, set_result(0, {31, 11, 0x6e, 10, 0xff, 10, 0x70})),
              ElementsAre("wrong-data"));
}

TEST(FuzzModel, JudgesOnlyTheCallsBeforeADiskError) {
  const std::string program =
      "node1 write a offset=0 length=9 byte=1\nnode1 fail-reads\nnode1 read a offset=0 length=9\n";
  EXPECT_THAT(symptoms_of(program, Op::read, set_result(EIO)), IsEmpty());
  EXPECT_THAT(symptoms_of(program, Op::write, set_result(EIO)), ElementsAre("write-fails-EIO"));
}

TEST(FuzzModel, CatchesWrongAttributes) {
  const std::string program = "node1 set-mtime a seconds=5\nnode1 chmod a mode=600\nnode2 stat a\n";
  EXPECT_THAT(symptoms_of(program, Op::stat, set_value(0, 1)), ElementsAre("wrong-size"));
  EXPECT_THAT(symptoms_of(program, Op::stat, set_value(1, 2)), ElementsAre("wrong-link-count"));
  EXPECT_THAT(symptoms_of(program, Op::stat, set_value(2, 0644)), ElementsAre("wrong-permissions"));
  EXPECT_THAT(symptoms_of(program, Op::stat, set_value(4, 77)), ElementsAre("wrong-permissions"));
  EXPECT_THAT(symptoms_of(program, Op::stat, set_value(5, 6)), ElementsAre("wrong-mtime"));
  EXPECT_THAT(symptoms_of(program, Op::stat, set_value(6, 1)), ElementsAre("stale-ctime"));
  const auto add_xattr = [](FuzzCallResult& result) {
    result.values.at(10) = 1;
    result.values.insert(result.values.begin() + 11, {3, 10, 1});
  };
  EXPECT_THAT(symptoms_of(program, Op::check, add_xattr), ElementsAre("wrong-xattr"));
}

TEST(FuzzModel, ACallThatMayKeepTheTimesDoesNotExcuseAnEarlierOne) {
  const std::string program = "node1 write a offset=0 length=9 byte=1\nnode1 truncate a size=9\nnode2 stat a";
  EXPECT_THAT(symptoms_of(program, Op::stat, set_value(5, 1)), ElementsAre("stale-mtime"));
  EXPECT_THAT(symptoms_of(program, Op::stat, set_value(6, 1)), ElementsAre("stale-ctime"));
}

TEST(FuzzModel, AWrongTimeHidesNeitherTheTimeOfAnotherCallNorAWrongListing) {
  HostFuzzTarget target;
  target.tamper = [](const FuzzOperation& call, FuzzCallResult& result) {
    if (call.kind == Op::stat) result.values.at(5) = 1;
    if (call.kind == Op::list_files) result.values.at(0) = 2;
  };
  std::vector<std::string> texts;
  for (
      const FuzzFinding& finding : FuzzRunner(target).run(parse_fuzz_program(
          "volume ocfs2\nnode1 write a length=9 byte=1\nnode1 stat a\nnode1 truncate b size=9\nnode1 stat b\nnode1 unlink b")))
    texts.push_back(finding.text());
  for (const char* text : {"(set by write)", "(set by truncate)", "listing-repeats-entry"})
    EXPECT_THAT(texts, testing::Contains(testing::HasSubstr(text)));
}

TEST(FuzzModel, AWrongMtimeDoesNotHideTheCtimeOfAnotherCall) {
  const auto reset_both_times = [](FuzzCallResult& result) { result.values.at(5) = result.values.at(6) = 1; };
  EXPECT_THAT(symptoms_of("node1 write a length=9 byte=1\nnode1 chmod a mode=0600\nnode1 stat a\n", Op::stat,
                          reset_both_times),
              ElementsAre("stale-mtime", "stale-ctime"));
}

TEST(FuzzModel, CatchesWrongNamesAndLocks) {
  const std::string entries = "node1 add-entry index=0 count=2 stride=1\nnode2 list buffer=4096 to-end=1\n";
  EXPECT_THAT(symptoms_of(entries, Op::list, set_result(0, {0, -1})), ElementsAre("listing-misses-entry"));
  EXPECT_THAT(symptoms_of(entries, Op::list, set_result(0, {0, 1, 0, -1})),
              ElementsAre("listing-repeats-entry"));
  EXPECT_THAT(symptoms_of(entries, Op::list, set_result(0, {0, 1, 2, -1})),
              ElementsAre("listing-has-unknown-entry"));
  EXPECT_THAT(symptoms_of("node1 truncate a size=1\nnode1 unlink a\nnode2 stat a", Op::stat, set_result(0)),
              ElementsAre("stat-succeeds"));
  EXPECT_THAT(symptoms_of("node1 symlink length=9 byte=0x61", Op::readlink, set_value(2, 0x62)),
              ElementsAre("wrong-symlink"));
}

TEST(FuzzModel, EachNameIsListedOnceAndLeadsToItsInode) {
  const std::string program = "node1 truncate a size=1\nnode1 link s/d source=a\nnode2 stat s/d";
  EXPECT_THAT(symptoms_of(program, Op::list_files, set_value(3, 0)), ElementsAre("listing-misses-entry"));
  EXPECT_THAT(symptoms_of(program, Op::list_files, set_value(0, 2)), ElementsAre("listing-repeats-entry"));
  EXPECT_THAT(symptoms_of(program, Op::list_files, set_value(1, 1)),
              ElementsAre("listing-has-unknown-entry"));
  EXPECT_THAT(symptoms_of(program, Op::stat, set_value(7, 1)), ElementsAre("wrong-inode"));
}

TEST(FuzzModel, OnlyOneOfTwoCompetingCallsMaySucceed) {
  for (const char* operations : {"node1 add-entry index=1 &\nnode2 add-entry index=1",
                                 "node1 flock a level=1\nnode2 flock a level=2"}) {
    HostFuzzTarget target;
    const FuzzProgram program = parse_fuzz_program(std::string("volume ocfs2 nodes=2\n") + operations);
    target.tamper = [&](const FuzzOperation& call, FuzzCallResult& result) {
      if (call.kind == program.operations[0].kind) result.error = 0;
    };
    EXPECT_THAT(FuzzRunner(target).run(program),
                ElementsAre(testing::Field(&FuzzFinding::symptom, testing::EndsWith("-succeeds"))));
  }
}

/// Makes "check" report these runs of data.
std::function<void(FuzzCallResult&)> set_contents(const std::vector<std::pair<int64_t, int64_t>>& runs) {
  return [runs](FuzzCallResult& result) {
    result.values.resize(12);
    result.values[0] = 0;
    for (const auto& [length, byte] : runs) {
      result.values[0] += length;
      result.values.insert(result.values.end(), {length, byte});
    }
    result.values[11] = result.values[0];
  };
}

TEST(FuzzModel, AfterACrashSyncedDataMustBeThereAndOtherDataMayBe) {
  const auto first_symptom = [](const std::string& sync, const std::function<void(FuzzCallResult&)>& change) {
    const std::vector<std::string> all =
        symptoms_of("node1 write a offset=0 length=100 byte=1\n" + sync +
                        "\nnode1 write a offset=50 length=100 byte=2\npower-cut",
                    Op::check, change);
    // The later checks see the real file, which differs from what the model has adopted.
    return !all.empty() && all[0].ends_with("-after-crash") ? all[0] : "";
  };
  const std::string fsync = "node1 fsync a";
  EXPECT_EQ(first_symptom(fsync, set_contents({{100, 1}})), "");
  EXPECT_EQ(first_symptom(fsync, set_contents({{70, 1}, {30, 2}, {50, 0}})), "");
  EXPECT_EQ(first_symptom(fsync, set_contents({{40, 1}, {110, 2}})), "wrong-data-after-crash");
  EXPECT_EQ(first_symptom(fsync, set_contents({{100, 0}})), "lost-data-after-crash");
  EXPECT_EQ(first_symptom(fsync, set_contents({{100, 1}, {50, kStaleByte}})), "stale-data-after-crash");
  EXPECT_EQ(first_symptom(fsync, set_contents({{99, 1}})), "wrong-size-after-crash");
  EXPECT_EQ(first_symptom(fsync, set_result(ENOENT)), "lost-file-after-crash");
  EXPECT_EQ(first_symptom("node1 syncfs", set_result(ENOENT)), "lost-file-after-crash");
  EXPECT_EQ(first_symptom("node1 write a offset=0 length=9 sync=1 byte=3", set_contents({{100, 1}})),
            "wrong-data-after-crash");
  EXPECT_EQ(first_symptom("node1 write a offset=0 length=9 sync=1 byte=3", set_contents({{9, 3}})), "");
  for (const char* no_promise : {"", "node2 fsync a", "node2 syncfs"}) {
    EXPECT_EQ(first_symptom(no_promise, set_result(ENOENT)), "") << no_promise;
    EXPECT_EQ(first_symptom(no_promise, set_contents({})), "") << no_promise;
  }
}

TEST(FuzzModel, AnFsyncMakesTheNamesOfItsFileDurable) {
  // The first check after the crash is that of the file a.
  const auto first_symptom = [](const std::string& steps,
                                const std::function<void(FuzzCallResult&)>& change) {
    const std::vector<std::string> all =
        symptoms_of("node1 write b length=10 byte=2\n" + steps + "\npower-cut", Op::check, change);
    return !all.empty() && all[0].ends_with("-after-crash") ? all[0] : "";
  };
  const std::string with_a = "node1 write a length=10 byte=1\nnode1 syncfs\n";
  const std::string replace = with_a + "node1 rename a source=b\n";
  EXPECT_EQ(first_symptom(replace + "node1 fsync a", set_contents({{10, 1}})), "wrong-data-after-crash");
  for (const char* no_promise : {"", "node1 fsync a data-only=1", "node2 fsync a", "node1 fsync s/c"})
    EXPECT_EQ(first_symptom(replace + no_promise, set_contents({{10, 1}})), "") << no_promise;
  EXPECT_EQ(first_symptom(with_a + "node1 stat a\nnode1 rename a source=b", set_contents({{10, 1}})),
            "wrong-data-after-crash")
      << "the inode number rules out the replaced file";
  for (const char* call : {"rename", "link"}) {
    const std::string steps = std::string("node1 syncfs\nnode1 ") + call + " a source=b\nnode1 fsync a";
    EXPECT_EQ(first_symptom(steps, set_result(ENOENT)), "lost-file-after-crash") << call;
    EXPECT_EQ(first_symptom(steps + "\nnode1 unlink a", set_result(ENOENT)), "") << call;
  }
  const auto still_exists = set_result(0, {10, 1, 0644, 0, 0, 0, 0, 1, 0, -1, 0, 10, 10, 1});
  for (const char* steps :
       {"node1 rename b source=a\nnode1 fsync b", "node1 unlink a keep-open=1\nnode1 fsync a"})
    EXPECT_EQ(first_symptom(with_a + steps, still_exists), "unexpected-file-after-crash") << steps;
}

TEST(FuzzModel, HolesExtensionsAndRenamesSetTheTimes) {
  if (!HostFuzzTarget().is_ext4()) GTEST_SKIP() << "the host may have no fallocate";
  // After set-mtime, an unchanged mtime is older than any later call.
  const std::string before = "node1 write a length=9000 byte=1\nnode1 set-mtime a seconds=5\nnode1 ";
  const auto old_mtime = set_value(5, 5'000'000'000);
  for (const char* change : {"punch a offset=10 length=10", "fallocate a length=9001"})
    EXPECT_EQ(symptoms_of(before + change + "\nnode1 stat a", Op::stat, old_mtime).at(0), "stale-mtime");
  HostFuzzTarget target;
  target.tamper = [&](const FuzzOperation& call, FuzzCallResult& result) {
    if (call.kind == Op::rename) result.started_ns += 60'000'000'000;
  };
  EXPECT_THAT(FuzzRunner(target).run(parse_fuzz_program("volume ocfs2\n" + before + "rename b source=a")),
              ElementsAre(testing::Field(&FuzzFinding::symptom, "stale-ctime")));
}

TEST(FuzzModel, WithoutOrderedDataOnlyTheClustersOfUnsyncedWritesMayBeStale) {
  const auto first_symptom = [](const std::vector<std::pair<int64_t, int64_t>>& runs) {
    return symptoms_of(
               "node1 write a offset=0 length=16384 sync=1 byte=1\nnode1 syncfs\n"
               "node1 write a offset=8200 length=1 byte=2\npower-cut",
               Op::check, set_contents(runs), "ocfs2 cluster=8192 options=data=writeback")
        .at(0);
  };
  EXPECT_THAT(first_symptom({{8192, 1}, {8192, kStaleByte}}),
              testing::Not(testing::EndsWith("-after-crash")));
  EXPECT_EQ(first_symptom({{8191, 1}, {8193, kStaleByte}}), "stale-data-after-crash");
}

TEST(FuzzModel, WithoutOrderedDataASynchronousOverwriteMustSurvive) {
  EXPECT_EQ(symptoms_of("node1 write a offset=0 length=4096 byte=1\nnode1 syncfs\n"
                        "node1 write a offset=0 length=4096 sync=1 byte=2\npower-cut",
                        Op::check, set_contents({{4096, 1}}), "ocfs2 cluster=4096 options=data=writeback")
                .at(0),
            "wrong-data-after-crash");
}

TEST(FuzzModel, WithoutOrderedDataASynchronousWriteIntoAGapMustSurvive) {
  EXPECT_EQ(
      symptoms_of("node1 truncate a size=8192\nnode1 write a offset=0 length=4096 sync=1 byte=2\npower-cut",
                  Op::check, set_contents({{8192, kStaleByte}}), "ocfs2 cluster=4096 options=data=writeback")
          .at(0),
      "stale-data-after-crash");
}

TEST(FuzzModel, WithoutOrderedDataTheRestOfTheClusterOfASynchronousWriteMayBeStale) {
  EXPECT_THAT(symptoms_of("node1 truncate a size=8192\nnode1 syncfs\n"
                          "node1 write a offset=0 length=4096 sync=1 byte=2\npower-cut",
                          Op::check, set_contents({{4096, 2}, {4096, kStaleByte}}),
                          "ocfs2 cluster=8192 options=data=writeback"),
              testing::Each(testing::Not(testing::EndsWith("-after-crash"))));
}

TEST(FuzzModel, WithoutOrderedDataTheGapBeforeASynchronousWriteMayBeStale) {
  const auto first_symptom = [](const std::string& before, const std::string& after, int64_t intact) {
    return symptoms_of("node1 write a offset=0 length=100 byte=1\nnode1 fsync a\n" + before +
                           "\nnode1 write a offset=16384 length=9 sync=1 byte=2\n" + after + "\npower-cut",
                       Op::check, set_contents({{intact, 1}, {16384 - intact, kStaleByte}, {9, 2}}),
                       "ocfs2 cluster=4096 options=data=writeback")
        .at(0);
  };
  for (const char* before : {"", "node1 truncate a size=16384"}) {
    EXPECT_THAT(first_symptom(before, "", 100), testing::Not(testing::EndsWith("-after-crash"))) << before;
    EXPECT_EQ(first_symptom(before, "node1 fsync a", 100), "stale-data-after-crash") << before;
  }
  EXPECT_EQ(first_symptom("", "", 99), "stale-data-after-crash");
}

TEST(FuzzModel, OnlyGfs2MayKeepTheTimesInADirectWrite) {
  if (!HostFuzzTarget().is_ext4()) GTEST_SKIP() << "the host may have no direct I/O";
  const std::string program = "node1 direct-write a offset=0 length=4096 byte=1\nnode1 stat a";
  EXPECT_EQ(symptoms_of(program, Op::stat, set_value(5, 1), "ocfs2").at(0), "stale-mtime");
  // The next check then sees the real time.
  EXPECT_EQ(symptoms_of(program, Op::stat, set_value(5, 1), "gfs2").at(0), "wrong-mtime");
}

TEST(FuzzModel, ASyncHoldsAlthoughAnotherNodeHasUnsyncedData) {
  const std::string program =
      "node2 write a offset=0 length=10 byte=1\nnode1 write a offset=10 length=10 byte=2\nnode1 fsync a\npower-cut";
  EXPECT_EQ(symptoms_of(program, Op::check, set_contents({{10, 1}, {10, 0}})).at(0), "lost-data-after-crash");
  EXPECT_EQ(symptoms_of(program, Op::check, set_contents({{10, 0}, {10, 2}})).at(0), "wrong-data");
}

TEST(FuzzModel, TheDeathOfANodeLosesNothingThatAnotherHasWritten) {
  const std::string write = "node1 write a offset=0 length=100 byte=1\n";
  EXPECT_EQ(symptoms_of(write + "node2 kill", Op::check, set_contents({})).at(0), "wrong-size-after-crash");
  EXPECT_EQ(symptoms_of(write + "node1 kill", Op::check, set_contents({})).at(0), "wrong-size");
}

}  // namespace fuzz_model_test
}  // namespace o2lab
