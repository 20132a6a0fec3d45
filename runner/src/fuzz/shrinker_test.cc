// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/shrinker.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace fuzz_shrinker_test {

TEST(FuzzShrinker, KeepsWhatTheFailureNeeds) {
  const FuzzProgram program =
      parse_fuzz_program(R"(volume ocfs2 nodes=2 block=512 cluster=8192 features=metaecc,usrquota
node1 write a offset=1 length=2 byte=3
next-program
node1 mmap-write b offset=5000 length=9000 byte=1 count=100 stride=16384 &
node2 chmod a mode=600
node2 punch b offset=7 length=10000
next-program
node1 syncfs
)");
  const FuzzProgram smallest = shrink_fuzz_program(program, [](const FuzzProgram& candidate) {
    int64_t writes = 0;
    for (const FuzzOperation& one : candidate.operations) {
      if (one.has(op_trait::kWrites) && one.kind != Op::punch && one.offset >= 4000) writes += one.count;
      if (one.kind == Op::punch && writes >= 20)
        return candidate.volume.has("metaecc") && candidate.volume.block < 4096;
    }
    return false;
  });
  EXPECT_EQ(text_of(smallest), R"(volume ocfs2 nodes=1 block=512 cluster=4096 features=metaecc
node1 write b offset=4096 length=512 byte=0x01 count=29 stride=16384
node1 punch b offset=0 length=512
)");
}

TEST(FuzzShrinker, ReplacesAnOperationThatOnlyCreatesTheFile) {
  const FuzzProgram smallest =
      shrink_fuzz_program(parse_fuzz_program("volume ocfs2\nnode1 acl b permissions=2"),
                          [](const FuzzProgram& candidate) { return !candidate.operations.empty(); });
  EXPECT_EQ(text_of(smallest.operations.at(0)), "node1 write b offset=0 length=512 byte=0x61");
}

TEST(FuzzShrinker, RemovesARenameThatOnlyConnectsTwoOperations) {
  const FuzzProgram program =
      parse_fuzz_program("volume ocfs2\nnode1 stat a\nnode1 rename b source=a\nnode1 close b");
  const FuzzProgram expected = parse_fuzz_program("volume ocfs2\nnode1 stat a\nnode1 close a");
  EXPECT_EQ(shrink_fuzz_program(program, [&](const FuzzProgram& candidate) { return candidate == expected; }),
            expected);
}

}  // namespace fuzz_shrinker_test
}  // namespace o2lab
