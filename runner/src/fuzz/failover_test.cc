// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fuzz/failover_generator.h"
#include "fuzz/host_target_for_test.h"
#include "fuzz/search.h"

namespace o2lab {
namespace fuzz_failover_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

FuzzProgram program_of(const std::string& operations) {
  return parse_fuzz_program("volume ocfs2 nodes=3\n" + operations);
}

/// Returns the calls up to the end of the program. A started call has a +, a peek a ?, and a joined call a !.
std::string calls_of(const std::string& operations) {
  const FuzzProgram program = program_of(operations);
  std::string out;
  for (const FuzzCall& call : expand_program(program.operations, program.volume, 1)) {
    const FuzzOperation& one = call.operation;
    if (one.kind == Op::begin || one.kind == Op::count_waiters || one.has(op_trait::kWholeLab)) continue;
    out += fmt::format("{}{}{} ", info_of(one.kind).name, one.node,
                       std::array{"", "+", "?", "!"}.at(static_cast<size_t>(call.stage)));
  }
  return out;
}

/// Returns the symptoms of a program on the host, on which `tamper` changes results.
std::vector<std::string> symptoms_of(const std::string& operations, const HostFuzzTarget::Tamper& tamper) {
  HostFuzzTarget target;
  FuzzRunner runner(target);
  EXPECT_THAT(runner.run(program_of(operations)), IsEmpty()) << runner.last_trace();
  target.tamper = tamper;
  std::vector<std::string> out;
  for (const FuzzFinding& finding : runner.run(program_of(operations))) out.push_back(finding.symptom);
  return out;
}

TEST(FuzzFailover, RandomProgramsSurviveTheirTextFormAndAgreeWithTheHost) {
  HostFuzzTarget target;
  const std::set<Op> unavailable = target.unavailable_operations();
  target.has_space = false;  // the host may be nearly full
  FuzzRunner runner(target);
  for (int number = 0; number < 12; ++number) {
    FuzzRandom random(1, static_cast<uint64_t>(number));
    const FuzzVolume volume =
        draw_failover_volume(random, number % 4 == 3 ? "gfs2" : "ocfs2", 3 + number % 3);
    FuzzProgram program = draw_failover_program(random, volume, draw_failover_plan(random, volume)).program;
    ASSERT_EQ(parse_fuzz_program(text_of(program)), program);
    std::erase_if(program.operations, [&](const FuzzOperation& one) {
      // The shrinker relies on every subsequence.
      return (one.kind != Op::commit && unavailable.contains(one.kind)) || (number >= 6 && random.one_in(5));
    });
    for (const FuzzFinding& finding : runner.run(program)) FAIL() << number << ": " << finding.text();
  }
}

TEST(FuzzFailover, EveryDrawnWaiterWaitsAndNearlyAllObjectsDiffer) {
  FuzzRandom random(1);
  const FailoverProgram drawn = draw_failover_program(
      random, {.nodes = 3}, {.victims = {1}, .files = 64, .directories = 13, .locks = 24});
  EXPECT_EQ(drawn.objects, 105);
  EXPECT_GT(drawn.combinations, 95);
  const std::vector<FuzzCall> calls = expand_program(drawn.program.operations, drawn.program.volume, 1);
  EXPECT_EQ(std::ranges::count(calls, FuzzCall::Stage::start, &FuzzCall::stage),
            std::ranges::count_if(drawn.program.operations,
                                  [](const FuzzOperation& one) { return one.wait != FuzzWait::none; }));
}

TEST(FuzzFailover, OnlyCallsThatCommuteWaitTogether) {
  EXPECT_THAT(
      calls_of("node2 write a length=9 byte=1\nnode3 read a length=9\nnode1 kill return=when-used\n"
               "node2 write a length=9 byte=2 wait=before-death\nnode3 read a length=9 wait=in-replay"),
      HasSubstr("write2+ kill1 write2! read3 "));
}

TEST(FuzzFailover, OnlyChecksWaitWhereAChangeMayBeLost) {
  const std::string change = "node2 read a length=9\nnode1 write a length=9 byte=1\n";
  const std::string death = "node1 kill return=when-used\nnode2 read a length=9 wait=in-outage\n";
  EXPECT_THAT(calls_of(change + death + "node3 check a wait=in-outage"),
              HasSubstr("close2 kill1 lose-changes1 check3+ check3! check2 open2 read2 "));
  EXPECT_THAT(calls_of(change + "node1 commit\n" + death), HasSubstr("commit1 kill1 read2+ read2! "));
}

TEST(FuzzFailover, AVictimMountsOnlyWhenItIsUsedOrReturnsAtOnce) {
  EXPECT_THAT(calls_of("node1 kill return=when-used"), Not(HasSubstr("mount")));
  EXPECT_THAT(calls_of("node1 kill return=when-used\nnode2 stat a\nnode1 stat a"),
              HasSubstr("stat2 mount1 stat1"));
  EXPECT_THAT(calls_of("node1 kill return=at-once\nnode2 stat a wait=in-outage"),
              HasSubstr("stat2+ mount1 stat2!"));
}

TEST(FuzzFailover, AWaiterMustSeeACommittedChangeButNotAnUncommittedOne) {
  const auto empty_file = [](const FuzzOperation& call, FuzzCallResult& result) {
    if (call.kind != Op::check || result.error != 0) return;
    result.values.resize(12);
    result.values.front() = result.values.back() = 0;
  };
  const std::string write =
      "node1 truncate a size=0 in=7\nnode1 commit\nnode1 write a length=9 byte=1 in=7\n";
  const std::string death = "node1 kill return=when-used\nnode3 check a in=7 wait=in-outage";
  EXPECT_THAT(symptoms_of(write + "node1 commit\n" + death, empty_file), ElementsAre("wrong-size"));
  EXPECT_THAT(symptoms_of(write + death, empty_file), IsEmpty());
}

TEST(FuzzFailover, ALockIsGrantedOnlyAfterItsSurvivingHolderHasUnlocked) {
  const auto grant = [](const FuzzOperation& call, FuzzCallResult& result) {
    if (call.kind == Op::flock) result.error = 0;
  };
  const auto program_with_holder = [](int node) {
    return fmt::format(
        "node{0} flock a level=2\nnode{0} commit\nnode1 kill return=when-used\nnode3 flock a level=1 wait=before-death",
        node);
  };
  EXPECT_THAT(symptoms_of(program_with_holder(2), grant), ElementsAre("flock-succeeds"));
  EXPECT_THAT(symptoms_of(program_with_holder(1), grant), IsEmpty());
  const auto refuse = [](const FuzzOperation& call, FuzzCallResult& result) {
    if (call.wait != FuzzWait::none) result.error = EAGAIN;
  };
  EXPECT_THAT(symptoms_of(program_with_holder(1), refuse), ElementsAre("flock-fails-EAGAIN"));
}

TEST(FuzzFailover, AFindingInOneDirectoryHidesNoneInAnother) {
  const auto add_link = [](const FuzzOperation& call, FuzzCallResult& result) {
    if (call.kind == Op::check) ++result.values.at(1);
  };
  EXPECT_THAT(symptoms_of("node1 truncate a size=0 in=1\nnode1 truncate a size=0 in=2", add_link), SizeIs(2));
}

TEST(FuzzFailover, MistakesNameTheirRemedy) {
  EXPECT_THAT([] { parse_fuzz_program("volume gfs2 nodes=3\nnode1 kill return=when-used &\nnode2 kill"); },
              testing::ThrowsMessage<Error>(HasSubstr("quorum")));
  EXPECT_THAT([] { program_of("node1 stat a in=256"); },
              testing::ThrowsMessage<Error>(HasSubstr("at most 255")));
  EXPECT_THAT([] { program_of("node1 stat a wait=1"); },
              testing::ThrowsMessage<Error>(HasSubstr("in-outage")));
  EXPECT_THAT([] { program_of("node1 syncfs in=1"); },
              testing::ThrowsMessage<Error>(HasSubstr("no setting")));
  EXPECT_THAT([] { program_of("node1 commit\nnode1 remount"); },
              testing::ThrowsMessage<Error>(HasSubstr("cannot have \"node1 remount\"")));
}

TEST(FuzzFailover, TheSearchFindsAndShrinksAWrongResultOfAWaiter) {
  HostFuzzTarget target;
  if (target.unavailable_operations().contains(Op::chown)) GTEST_SKIP() << "the host refuses some calls";
  target.tamper = [](const FuzzOperation& call, FuzzCallResult& result) {
    if (call.kind == Op::check && call.wait == FuzzWait::in_outage && result.error == 0)
      ++result.values.at(1);
  };
  FuzzJob job{.seed = 1, .end_volume = 1, .seconds = 3600, .ends_at_finding = true};
  run_fuzz_job(target, job, {.failover_nodes = 3});
  ASSERT_THAT(job.shrunk, SizeIs(1));
  EXPECT_TRUE(job.shrunk[0].is_reproducible);
  EXPECT_THAT(job.shrunk[0].program.operations, SizeIs(3)) << text_of(job.shrunk[0].program);
}

}  // namespace fuzz_failover_test
}  // namespace o2lab
