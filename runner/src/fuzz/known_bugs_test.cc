// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/known_bugs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/paths.h"
#include "base/temporary_dir.h"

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
}

TEST(KnownFuzzBugs, EachEntryOfTheRepositoryHasABugFolder) {
  const std::vector<KnownFuzzBug> all = load_known_fuzz_bugs(default_known_fuzz_bugs_file());
  EXPECT_FALSE(all.empty());
  for (const KnownFuzzBug& known : all)
    EXPECT_TRUE(fs::exists(repository_root() / "cases/bugs" / known.bug / "bug.toml")) << known.bug;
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
  EXPECT_THAT(error_of("symptom = 'a'\ncalls = []"), HasSubstr("calls: the keys are"));
}

}  // namespace fuzz_known_bugs_test
}  // namespace o2lab
