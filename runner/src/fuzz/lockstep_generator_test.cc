// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/lockstep_generator.h"

#include <gtest/gtest.h>

#include "fuzz/host_target_for_test.h"

namespace o2lab {
namespace fuzz_lockstep_generator_test {

TEST(FuzzLockstep, ProgramsAreValidAndEachBlockOfAWriteHasItsOwnPiece) {
  for (const int64_t cluster : {4096, 32768, 1 << 20}) {
    const FuzzProgram program = draw_lockstep_program({.nodes = 3, .cluster = cluster}, 100, 1);
    EXPECT_EQ(parse_fuzz_program(text_of(program)), program);
    const int64_t min_block = cluster < (1 << 20) ? kSectorBytes : kPageBytes;
    for (const FuzzOperation& one : program.operations)
      EXPECT_TRUE(!one.writes_bytes() || one.length < one.pieces * min_block) << text_of(one);
  }
}

TEST(FuzzLockstep, AllNodesChangeOneFileAtTheSameTime) {
  const FuzzProgram program = draw_lockstep_program({.nodes = 3}, 100, 1);
  std::map<int, std::set<int>> writers;
  for (const FuzzCall& call : expand_program(program.operations, program.volume, 1))
    if (call.group != 0 && call.operation.has(op_trait::kWrites))
      writers[call.group].insert(call.operation.node);
  EXPECT_GE(std::ranges::count_if(writers, [](const auto& group) { return group.second.size() == 3; }), 5);
}

TEST(FuzzLockstep, TheModelAgreesWithTheFileSystemOfTheHost) {
  HostFuzzTarget target;
  const std::set<Op> unavailable = target.unavailable_operations();
  target.has_space = false;  // the host may be nearly full
  FuzzRunner runner(target);
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    FuzzProgram program = draw_lockstep_program({.nodes = 3}, 100, seed);
    std::erase_if(program.operations,
                  [&](const FuzzOperation& one) { return unavailable.contains(one.kind); });
    for (const FuzzFinding& finding : runner.run(program))
      FAIL() << finding.text() << "\n" << runner.last_trace();
  }
  EXPECT_GT(runner.call_count(), 1000);
}

}  // namespace fuzz_lockstep_generator_test
}  // namespace o2lab
