// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that run random programs of the fuzzer and compare the results with its model (lab/docs/fuzzing.md).
#include "bugs/kernel_bugs.h"
#include "campaign/fuzz_case.h"
#include "fuzz/replay.h"
#include "stack/file_systems.h"

namespace o2lab {
namespace fuzz_cases {

/// The model lets a file system refuse these calls, so it would not notice if they never worked. Whether they
/// work in a random program depends on where earlier programs have left free space.
void expect_optional_calls_to_work(Lab& lab) {
  FuzzProgram program = parse_fuzz_program(R"(volume ocfs2
node1 write a offset=0 length=16384 byte=1 count=2 stride=32768
node1 fsync a
node1 defragment a offset=0 length=49152 threshold=4194304
node1 move-extents a offset=0 length=16384 goal=100663296
node1 reflink b source=a
node1 clone s/c source=a
node1 write s/d offset=0 length=49152 byte=1
node1 dedupe s/d source=a offset=0 length=4096 from=0
node1 clone-range s/d source=a offset=8192 length=4096 from=4096
node1 copy-range s/d source=a offset=16384 length=4096 from=8192
)");
  // A report would switch lockdep off for the random programs.
  for (const KnownFuzzBug& known : known_fuzz_bugs_of(possible_bugs_of(lab)))
    if ((known.bug == "clone-lockdep" && avoid_known_bug(lab, "clone-lockdep")) ||
        (known.bug == "move-lockdep" && avoid_known_bug(lab, "move-lockdep")))
      program = known.without_trigger(program);
  if (program.contains(Op::move_extents) && avoid_known_bug(lab, "move-into-first-group"))
    *std::ranges::find(program.operations, Op::move_extents, &FuzzOperation::kind) = parse_fuzz_operation(
        "node1 move-extents a offset=0 length=16384 goal=133169152");  // the second group
  LabFuzzTarget target(lab);
  FuzzRunner runner(target);
  for (const FuzzFinding& finding : runner.run_on_new_volume(program, true))
    if (!excuse_known_wrong_time(lab, program, finding)) lab.fail_with_data_corruption(finding.text());
  const std::map<std::string, int64_t> successes = runner.take_successes();
  for (const FuzzOperation& one : program.operations)
    EXPECT_TRUE(successes.contains(info_of(one.kind).name)) << text_of(one) << " has failed:\n"
                                                            << runner.last_trace();
}

void run_fixed_programs(Lab& lab, int programs_per_volume) {
  // The result of a case in the quick selection must not depend on chance. So the seed is fixed, and nothing
  // runs concurrently or crashes.
  const FuzzMix mix{.excluded = {Op::aio_write, Op::held_write, Op::disturb, Op::fail_reads, Op::power_cut,
                                 Op::kill, Op::fill},
                    .concurrency = false};
  // A missing update of a time shows only if the kernel's clock has ticked since the previous update. The old
  // time that set-mtime sets does not depend on that.
  const KnownFuzzBug recent_times{.bug = "recent-times",
                                  .file_system = lab.spec().file_system,
                                  .symptom = "(stale|wrong)-[mc]time",
                                  .detail = R"( [+-]?[0-9]{1,4}\.[0-9]{3} s )"};
  if (file_system_of(lab.topology()).has("reflink")) expect_optional_calls_to_work(lab);
  fuzz_in_case(lab, {.seed = 1, .volumes = 6, .ignored = {recent_times}},
               {.mix = mix, .programs_per_volume = programs_per_volume});
}

LAB_CASE(
    Fuzz, FixedProgramsMatchTheModel, ForFuzzing(),
    Guards("a fixed set of random programs gives the results of a POSIX file system on several formats")) {
  run_fixed_programs(lab, 2);
}

LAB_CASE(
    Fuzz, ManyFixedProgramsMatchTheModel, OnFileSystem("ocfs2"), ForFuzzing(), Nightly(),
    Guards("twelve fixed random programs on each of six formats give the results of a POSIX file system")) {
  run_fixed_programs(lab, 12);
}

LAB_CASE(
    Fuzz, NewProgramsMatchTheModel, ForFuzzing(), Nightly(), TakesLong(),
    Guards("five minutes of new random programs, with races and crashes, find no bug that is not known")) {
  fuzz_in_case(lab, {.seed = lab.seed(), .volumes = 1000, .host_time = 5min});
}

}  // namespace fuzz_cases
}  // namespace o2lab
