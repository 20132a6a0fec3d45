// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/program.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "base/error.h"
#include "fuzz/calls.h"
#include "fuzz/file_contents.h"
#include "fuzz/generator.h"

namespace o2lab {
namespace fuzz_program_test {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(FuzzProgram, RandomProgramsSurviveTheirTextFormAndUseEveryOperation) {
  std::set<Op> used;
  for (uint64_t number = 0; number < 600; ++number) {
    FuzzRandom random(7, number);
    FuzzProgram program{draw_fuzz_volume(random, number % 3 == 0 ? "gfs2" : "ocfs2")};
    program.operations = draw_fuzz_program(random, program.volume, {});
    if (number % 10 == 0) {
      ASSERT_EQ(parse_fuzz_program(text_of(program)), program) << text_of(program);
    }
    for (const FuzzOperation& one : program.operations) used.insert(one.kind);
  }
  for (const FuzzOperationInfo& info : fuzz_operations())
    EXPECT_TRUE(info.weight == 0 || used.contains(info.kind)) << info.name;
  EXPECT_TRUE(used.contains(Op::power_cut) && used.contains(Op::disturb));
}

TEST(FuzzProgram, OnlyTheMixWithKillsKillsANodeAndDoesSoTwice) {
  for (uint64_t number = 0; number < 100; ++number)
    for (const bool has_kills : {false, true}) {
      FuzzRandom random(7, number);
      std::vector<int> victims;
      for (const FuzzOperation& one : draw_fuzz_program(random, {.nodes = 2}, {.has_kills = has_kills}))
        if (one.kind == Op::kill) victims.push_back(one.node);
      ASSERT_EQ(victims.size(), has_kills ? 2U : 0U);
      EXPECT_TRUE(victims.empty() || victims[0] == victims[1]);
    }
}

TEST(FuzzProgram, ANodeWithFailingReadsTriesMostOperations) {
  for (uint64_t number = 0; number < 20; ++number) {
    FuzzRandom random(7, number);
    const std::vector<FuzzOperation> all = draw_fuzz_program(random, {.nodes = 2}, {.has_disk_errors = true});
    const auto fault = std::ranges::find(all, Op::fail_reads, &FuzzOperation::kind);
    ASSERT_TRUE(fault != all.end());
    std::set<Op> tried;
    for (auto one = fault + 1; one != all.end(); ++one)
      if (one->node == fault->node) tried.insert(one->kind);
    EXPECT_GT(tried.size(), 25U);
  }
}

TEST(FuzzProgram, MistakesNameTheLineAndTheRemedy) {
  const auto error_of = [](const std::string& text) -> std::string {
    try {
      parse_fuzz_program(text);
    } catch (const Error& error) {
      return error.what();
    }
    return "";
  };
  const std::string head = "volume ocfs2\r\n# comment\n";
  EXPECT_EQ(error_of(head + "node1 write a length=1 byte=0x61\r\n"), "");
  EXPECT_EQ(error_of(""), "the program is empty");
  EXPECT_THAT(error_of("node1 syncfs"), HasSubstr("must start with"));
  EXPECT_THAT(error_of("volume ocfs2 block=1000"), HasSubstr("a power of two"));
  EXPECT_THAT(error_of(head + "node1 wirte a"),
              HasSubstr("line 3 of the program: \"wirte\" is not an operation"));
  EXPECT_THAT(error_of(head + "node1 umount"), HasSubstr("is not an operation"));
  EXPECT_THAT(error_of(head + "syncfs"), HasSubstr("write node1 syncfs"));
  EXPECT_THAT(error_of(head + "node2 syncfs"), HasSubstr("set nodes=2"));
  EXPECT_THAT(error_of(head + "node1 read z length=1"), HasSubstr("use one of a, b"));
  EXPECT_THAT(error_of(head + "node1 read a length=-1"), HasSubstr("use a number"));
  EXPECT_THAT(error_of(head + "node1 read a size=1"), HasSubstr("no setting \"size\""));
  EXPECT_THAT(error_of(head + "node1 direct-read a length=100"), HasSubstr("multiples of 512"));
  EXPECT_THAT(error_of(head + "node1 write a length=1 byte=0x6f"), HasSubstr("stale data"));
  EXPECT_THAT(error_of(head + "node1 write a length=1 pieces=0"), HasSubstr("pieces must be 1 to 2048"));
  EXPECT_THAT(error_of(head + "node1 read a length=1 pieces=2"), HasSubstr("no setting \"pieces\""));
  EXPECT_THAT(error_of(head + "power-cut lose-percent=50"), HasSubstr("barrier=1"));
}

/// Returns the calls up to the final checks. Concurrent calls have a *.
std::string calls_of(const std::string& operations) {
  const FuzzProgram program = parse_fuzz_program("volume ocfs2 nodes=3\n" + operations);
  std::string out;
  for (const FuzzCall& call : expand_program(program.operations, program.volume, 1)) {
    if (call.operation.kind == Op::check) break;
    if (call.operation.kind != Op::begin)
      out += fmt::format("{}{}{} ", info_of(call.operation.kind).name, call.operation.node,
                         call.group != 0 ? "*" : "");
  }
  return out;
}

TEST(FuzzProgram, CallsOverlapOnlyIfTheyCommute) {
  const std::string aio = "node1 aio-write a offset=0 length=512 byte=1\n";
  EXPECT_EQ(calls_of(aio + "node1 write a offset=4096 length=1 byte=2"),
            "open1 aio-write1 write1 aio-wait1 ");
  EXPECT_EQ(calls_of(aio + "node1 write a offset=4095 length=1 byte=2"),
            "open1 aio-write1 aio-wait1 write1 ");
  const std::string first = "node1 write a offset=0 length=10 byte=1 &\n";
  EXPECT_EQ(calls_of(first + "node2 write a offset=10 length=1 byte=2"), "open1* open2* write1* write2* ");
  EXPECT_EQ(calls_of(first + "node2 write a offset=9 length=1 byte=2"), "open1 write1 open2 write2 ");
  const std::string pair = first + "node2 write a offset=10 length=1 byte=2 &\n";
  EXPECT_EQ(calls_of(pair + "node3 punch a offset=11 length=1"),
            "open1* open2* open3* write1* write2* punch3* ");
  EXPECT_EQ(calls_of(pair + "node3 punch a offset=9 length=1"),
            "open1* open2* write1* write2* open3 punch3 ");
  EXPECT_EQ(calls_of("node1 stat a &\nnode1 list-files &\nnode2 stat b"), "stat1* list-files1* stat2* ");
  EXPECT_EQ(calls_of("node1 stat a &\nnode1 list-files"), "stat1 list-files1 ");
}

TEST(FuzzProgram, AppendsDoNotOverlapBeforeACrash) {
  const std::string appends = "node1 append a length=1 byte=1 &\nnode2 append a length=1 byte=1\n";
  EXPECT_EQ(calls_of(appends), "open1* open2* append1* append2* ");
  EXPECT_THAT(calls_of(appends + "node1 kill"), testing::HasSubstr("open1 append1 open2 append2 "));
}

TEST(FuzzProgram, FileContentsKeepRunsAndForgetTruncatedData) {
  FileContents file;
  file.write({10, 30, 1});
  file.write({15, 20, 2});
  file.write({20, 22, 2});
  EXPECT_THAT(file.read(5, 40), ElementsAre(ByteRun{5, 10, 0}, ByteRun{10, 15, 1}, ByteRun{15, 22, 2},
                                            ByteRun{22, 30, 1}, ByteRun{30, 40, 0}));
  file.resize(12);
  file.resize(int64_t{1} << 33);
  EXPECT_THAT(file.read(11, file.size()), ElementsAre(ByteRun{11, 12, 1}, ByteRun{12, int64_t{1} << 33, 0}));
}

}  // namespace fuzz_program_test
}  // namespace o2lab
