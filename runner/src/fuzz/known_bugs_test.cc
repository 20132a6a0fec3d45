// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/known_bugs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "fuzz/model.h"
#include "fuzz/model_inode.h"

namespace o2lab {
namespace fuzz_known_bugs_test {

using testing::HasSubstr;

TEST(KnownFuzzBugs, AnOperationCanBeLimitedByItsSettings) {
  const KnownFuzzBug known{
      .bug = "x", .file_system = "ocfs2", .symptom = "lost-data", .operations = {"punch|write offset=0 "}};
  const std::string other = "volume ocfs2\nnode1 punch a offset=1 length=1\nnode1 read a offset=0 length=1\n";
  const FuzzProgram program = parse_fuzz_program(other + "node1 punch a offset=0 length=1");
  EXPECT_TRUE(known.matches(program, {"lost-data", ""}));
  EXPECT_FALSE(known.matches(parse_fuzz_program(other), {"lost-data", ""}));
  EXPECT_EQ(known.without_trigger(program), parse_fuzz_program(other));
}

TEST(KnownFuzzBugs, TheCircumstancesOfAnOperationTellTwoBugsApart) {
  const auto program = [](const std::string& range) {
    return parse_fuzz_program(
        "volume ocfs2 cluster=8192\nnode1 write a length=16384\nnode1 write b length=20000\n"
        "node1 clone-range b source=a " +
        range);
  };
  const FuzzProgram partial = program("offset=0 length=4096"), past_eof = program("offset=32768 length=8192");
  const KnownFuzzBug known = describe_fuzz_bug("x", partial, {"wrong-data"});
  EXPECT_TRUE(known.matches(program("offset=4096 length=8192"), {"stale-data", ""}));
  EXPECT_FALSE(known.matches(past_eof, {"stale-data", ""}));
  EXPECT_FALSE(describe_fuzz_bug("x", past_eof, {"stale-data"}).matches(partial, {"stale-data", ""}));
}

TEST(KnownFuzzBugs, ATriggerCanDependOnAnotherNode) {
  const KnownFuzzBug known{
      .bug = "x", .file_system = "ocfs2", .symptom = "x", .operations = {"chown used-elsewhere"}};
  const std::string start = "volume ocfs2 nodes=2\nnode1 chown a uid=1\nnode2 chown b uid=1\n";
  EXPECT_FALSE(known.may_occur_in(parse_fuzz_program(start + "next-program\nnode2 chown a uid=2")));
  EXPECT_EQ(known.without_trigger(parse_fuzz_program(start + "node2 chown a uid=2")),
            parse_fuzz_program(start));
  const auto matches_after = [&](const std::string& lines) {
    return known.may_occur_in(parse_fuzz_program(start + lines + "\nnode2 chown a uid=2"));
  };
  EXPECT_TRUE(matches_after("node2 fsync a\nnode1 unlink a keep-open=1"));
  EXPECT_TRUE(matches_after("node2 fsync a\nnode1 rename s/c source=a keep-open=1"));
  EXPECT_FALSE(matches_after("node2 fsync a\nnode1 unlink a"));
  EXPECT_FALSE(matches_after("node1 unlink a keep-open=1"));
  const std::string concurrent = "volume ocfs2 nodes=2\nnode1 chown a uid=1 &\nnode2 fsync ";
  EXPECT_TRUE(known.may_occur_in(parse_fuzz_program(concurrent + "a")));
  EXPECT_TRUE(matches_after("node2 chown s/c uid=1 &\nnode1 clone b source=s/c\nnext-program"));
  EXPECT_FALSE(known.may_occur_in(parse_fuzz_program(concurrent + "b\nnode2 fsync a")));
}

TEST(KnownFuzzBugs, ALostWriteIsKnownOnlyAfterADirectWriteThatSkipsAPageOfItsCluster) {
  const KnownFuzzBug known = known_fuzz_bugs_of({load_bug(repository_root(), "write-after-direct-write-lost",
                                                          BugReferences::unchecked)})
                                 .at(0);
  const auto is_known = [&](int cluster, int size, int offset) {
    return known.matches(
        parse_fuzz_program(fmt::format(
            "volume ocfs2 cluster={}\nnode1 write a length={}\nnode1 direct-write a offset={} length=512",
            cluster, size, offset)),
        {"lost-data", "node1 check a: 1 bytes at offset 0 are 0x00"});
  };
  EXPECT_TRUE(is_known(8192, 38431, 45056));
  EXPECT_FALSE(is_known(8192, 40961, 45056));
  EXPECT_FALSE(is_known(8192, 1, 41472));
  EXPECT_FALSE(is_known(4096, 1, 45056));
}

TEST(KnownFuzzBugs, AnErrorAfterABufferedWritePastEofIsKnownBesideAio) {
  const KnownFuzzBug known =
      known_fuzz_bugs_of(
          {load_bug(repository_root(), "write-past-eof-beside-aio-fails-sync", BugReferences::unchecked)})
          .at(0);
  const auto is_known = [&](int size, int offset) {
    const FuzzProgram program = parse_fuzz_program(fmt::format(
        "volume ocfs2 block=512\nnode1 write b length={}\nnode1 aio-write b length=512\nnode1 write b offset={} length=1 sync=1",
        size, offset));
    std::vector<FuzzCall> calls = expand_program(program.operations, program.volume, 1);
    while (calls.back().operation != program.operations.back()) calls.pop_back();
    std::vector<FuzzCallResult> results(calls.size());
    for (size_t i = 0; i < calls.size(); ++i) results[i].values = {calls[i].operation.length, 0};
    results.back().error = EIO;
    return known.matches(program, judge_trace(calls, results, program.volume, /*is_stand_in=*/false).at(0));
  };
  EXPECT_TRUE(is_known(1024, 6843));
  EXPECT_FALSE(is_known(4096, 6843));
  EXPECT_FALSE(is_known(5000, 5000));
}

TEST(KnownFuzzBugs, PredicatesMatchTheProgramOfTheirReproducer) {
  int checked = 0;
  for (const std::string& id : bug_ids(repository_root())) {
    const Bug bug = load_bug(repository_root(), id, BugReferences::unchecked);
    const std::vector<KnownFuzzBug> known = known_fuzz_bugs_of({bug});
    const std::string script = read_file_or_empty(bug.toml_file.parent_path() / "steps.sh");
    const size_t start = script.find("\nvolume ");
    if (bug.fix_number.empty() || start == std::string::npos) continue;
    const std::string text = script.substr(start, script.find("\nE", start) - start);
    if (text.find('$') != std::string::npos) continue;
    FuzzProgram program = parse_fuzz_program(text);
    EXPECT_EQ(remove_known_triggers(program, known, false), std::set{id});
    ++checked;
  }
  EXPECT_GT(checked, 10);
}

TEST(KnownFuzzBugs, OnlyTheOperationWithAHazardIsOmitted) {
  const auto count_omitted = [](const char* trigger, const std::string& lines) {
    FuzzProgram program = parse_fuzz_program("volume ocfs2 nodes=2\nnode1 write a length=8192\n" + lines);
    const size_t length = program.operations.size();
    const KnownFuzzBug known{.bug = "x", .file_system = "ocfs2", .symptom = "", .operations = {trigger}};
    EXPECT_FALSE(known.matches(program, {"lost-data", ""})) << "an avoided bug excuses nothing";
    remove_known_triggers(program, {known}, false);
    return length - program.operations.size();
  };
  EXPECT_EQ(count_omitted("* gap", "node1 write a offset=8192 length=1"), 0U);
  EXPECT_EQ(count_omitted("* gap", "node1 truncate a size=8193"), 1U);
  EXPECT_EQ(count_omitted("* gap", "node1 unlink a keep-open=1\nnode1 truncate a size=10"), 0U);
  EXPECT_EQ(count_omitted("* gap", "node1 unlink a\nnode1 truncate a size=10"), 1U);
  EXPECT_EQ(count_omitted("* gap", "node1 fill\nnode1 append a length=9\nnode1 truncate a size=8193"), 1U);
  EXPECT_EQ(count_omitted("punch inline-target",
                          "node1 fallocate b length=8192\nnode2 punch b offset=8192 length=1"),
            0U);
  EXPECT_EQ(count_omitted("punch inline-target",
                          "node1 fallocate b length=8192 &\nnode2 punch b offset=8192 length=1"),
            1U);
  EXPECT_EQ(count_omitted("* deletes",
                          "node1 link b source=a\nnode1 unlink a\nnode1 rename a source=b\nnode1 unlink a"),
            1U);
  EXPECT_EQ(count_omitted("append stale-size", "node2 append a length=1\nnode1 append a length=1"), 1U);
  EXPECT_EQ(
      count_omitted("append stale-size", "node2 append a length=1\nnode1 stat a\nnode1 append a length=1"),
      0U);
  const std::string copy = "node1 copy-range b source=a length=12288",
                    appends = "node1 append a length=3584\nnode2 append a length=512\n";
  EXPECT_EQ(count_omitted("copy-range unaligned", appends + "node1 write b length=16384\n" + copy), 1U);
  EXPECT_EQ(count_omitted("copy-range unaligned", appends + "node1 stat a\n" + copy), 0U);
  EXPECT_EQ(count_omitted("truncate tail-page",
                          appends + copy + "\nnode1 write b length=4096\nnode1 truncate b size=0"),
            1U);
  EXPECT_EQ(
      count_omitted("append stale-size", "node1 append a length=1 &\nnode2 fsync a\nnode2 append a length=1"),
      1U);
  EXPECT_EQ(count_omitted("punch crosses-eof.*shared",
                          "node1 punch a length=9000\nnode1 reflink b source=a\n"
                          "node1 punch a length=8192\nnode1 punch b length=9000"),
            1U);
}

TEST(KnownFuzzBugs, InlineCloneIsOmittedOnlyIfItsTargetMayHaveClusters) {
  const std::vector<KnownFuzzBug> known =
      known_fuzz_bugs_of({load_bug(repository_root(), "copy-removes-attributes", BugReferences::unchecked)});
  const auto omits_clone = [&](const std::string& lines) {
    FuzzProgram program =
        parse_fuzz_program("volume ocfs2\n" + lines + "node1 write b length=1412\nnode1 clone a source=b");
    remove_known_triggers(program, known, false);
    return !program.contains(Op::clone);
  };
  EXPECT_TRUE(omits_clone("node1 fallocate a length=1255\n"));
  EXPECT_TRUE(omits_clone("node1 write a length=8192\nnode1 truncate a size=100\n"));
  EXPECT_TRUE(omits_clone("node1 truncate a size=100\nnode1 write a length=50\n"));
  EXPECT_TRUE(omits_clone("node1 write s/c length=8192\nnode1 dedupe a source=s/c length=4096\n"));
  EXPECT_FALSE(omits_clone(""));
  EXPECT_FALSE(omits_clone("node1 write a length=50\nnode1 truncate a size=100\n"));
  EXPECT_FALSE(omits_clone("node1 write a length=8192\n"));
}

TEST(KnownFuzzBugs, OmittedPreallocationUncoversNoTrigger) {
  const std::string start = "volume ocfs2 nodes=2\nnode1 write a length=8192\n";
  FuzzProgram program = parse_fuzz_program(start +
                                           "node1 link b source=a\nnode1 preallocate b length=4096\n"
                                           "node1 read b length=1 &\nnode2 read b length=1 &\nnode1 stat a");
  const std::vector<KnownFuzzBug> known{
      {.bug = "link", .file_system = "ocfs2", .symptom = "", .operations = {"link"}},
      {.bug = "create", .file_system = "ocfs2", .symptom = "", .operations = {"* concurrent creates"}}};
  EXPECT_THAT(remove_triggers_and_space_past_eof(program, known), testing::ElementsAre("create", "link"));
  EXPECT_EQ(program, parse_fuzz_program(start + "node1 stat a"));
}

TEST(KnownFuzzBugs, WrongTimeBelongsToTheCallThatHadToSetIt) {
  const KnownFuzzBug known =
      known_fuzz_bugs_of({load_bug(repository_root(), "clone-time", BugReferences::unchecked)}).back();
  const auto is_known = [&](const char* first, const char* last) {
    ModelInode inode;
    for (const char* call : {first, last}) inode.touch(TimeChange::must, TimeChange::must, 1000, call);
    ObservedFile seen(std::vector<int64_t>(8));
    seen.links = inode.links;
    seen.permissions = inode.permissions();
    return known.matches(parse_fuzz_program("volume ocfs2\nnode1 clone b source=a"),
                         inode.time_mismatches(seen).at(0));
  };
  EXPECT_TRUE(is_known("punch", "clone"));
  EXPECT_FALSE(is_known("clone", "punch"));
}

TEST(KnownFuzzBugs, LossAfterADirectWriteIsKnownOnlyInItsFile) {
  const std::vector<KnownFuzzBug> bugs = known_fuzz_bugs_of(
      {load_bug(repository_root(), "write-after-direct-write-lost", BugReferences::unchecked)});
  const FuzzProgram program = parse_fuzz_program(
      "volume ocfs2 cluster=65536\nnode1 direct-write a offset=28672 length=4096\n"
      "node1 write b length=4096\nnode1 rename s/c source=a");
  const auto is_known_in = [&](const std::string& file) {
    const std::string call = text_of(parse_fuzz_operation("node1 read " + file + " length=1"));
    return std::ranges::any_of(bugs, [&](const KnownFuzzBug& one) {
      return one.matches(program, {"lost-data", call + ": 1 bytes at offset 0 are 0x00, expected 0x61"});
    });
  };
  EXPECT_TRUE(is_known_in("a"));
  EXPECT_TRUE(is_known_in("s/c"));
  EXPECT_FALSE(is_known_in("b"));
}

TEST(KnownFuzzBugs, AbortOfFsckIsKnownOnlyByItsCause) {
  const std::vector<KnownFuzzBug> bugs =
      known_fuzz_bugs_of({load_bug(repository_root(), "fsck-aborts-after-dedupe", BugReferences::unchecked)});
  const FuzzProgram program = parse_fuzz_program(
      "volume ocfs2\nnode1 write a length=24576\nnode1 reflink b source=a\n"
      "node1 clone-range b source=a offset=28672 length=4096 from=4096");
  const auto is_known = [&](const std::string& symptom, const std::string& detail) {
    return std::ranges::any_of(bugs, [&](const KnownFuzzBug& one) {
      return one.matches(program, {symptom, detail});
    });
  };
  for (const char* symptom : {"fsck-fails", "fsck-CHECK_ABORTED"}) {
    EXPECT_TRUE(is_known(symptom, "fsck.ocfs2 has miscounted the 3 references to cluster 3603"));
    EXPECT_TRUE(
        is_known(symptom, "fsck.ocfs2: refcount.c:446: refcount_extent_insert: Assertion `0' failed."));
    EXPECT_FALSE(
        is_known(symptom, "Attempt to write to filesystem opened read-only while performing pass 1"));
  }
  // A reference that the kernel has leaked gives this report.
  EXPECT_FALSE(is_known("fsck-REFCOUNT_COUNT_INVALID", "have 3 refcount while there are 2 files"));
}

TEST(KnownFuzzBugs, MistakesAreRefusedWithTheirLine) {
  const TemporaryDir dir(fs::temp_directory_path());
  const auto error_of = [&](const std::string& keys) -> std::string {
    write_file(dir.path() / "known.toml", "\n[[known]]\nbug = 'x'\nfs = 'ocfs2'\n" + keys);
    try {
      load_known_fuzz_bugs(dir.path() / "known.toml");
    } catch (const Error& error) {
      return error.what();
    }
    return "";
  };
  EXPECT_EQ(error_of("symptom = 'a'\r\noperations = ['clone|punch']"), "");
  EXPECT_THAT(error_of("symptom = 'a'"), HasSubstr("known.toml:2: a symptom alone would hide other bugs"));
  EXPECT_THAT(error_of("symptom = '('\ndetail = 'x'"), HasSubstr("known.toml:2: "));
  EXPECT_THAT(error_of("symptom = 'a'\noperations = ['clone|pnuch']"),
              HasSubstr("\"pnuch\" is not an operation"));
  EXPECT_THAT(error_of("symptom = 'a'\noperations = ['punch (']"), HasSubstr("known.toml:2: "));
  EXPECT_THAT(error_of("symptom = 'a'\nvolume = 'nosparse'"), HasSubstr("volume must be a list of strings"));
  EXPECT_THAT(error_of("symptom = 'a'\ncalls = []"), HasSubstr("calls: unknown key"));
}

}  // namespace fuzz_known_bugs_test
}  // namespace o2lab
