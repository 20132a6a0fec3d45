// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that run random programs of the fuzzer and compare the results with its model (lab/docs/fuzzing.md).
#include "campaign/fuzz_case.h"

namespace o2lab {
namespace fuzz_cases {

LAB_CASE(
    Fuzz, FixedProgramsMatchTheModel, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards("a fixed set of random programs gives the results of a POSIX file system on several formats")) {
  // The result of a case in the quick selection must not depend on chance. So the seed is fixed, and nothing
  // runs concurrently or crashes.
  const FuzzMix mix{.excluded = {Op::aio_write, Op::held_write, Op::disturb, Op::fail_reads, Op::power_cut,
                                 Op::kill, Op::fill},
                    .concurrency = false};
  const FuzzCounters counters =
      fuzz_in_case(lab, {.seed = 1, .volumes = 6}, {.mix = mix, .programs_per_volume = 12});
  // The model lets a file system refuse these calls, so it would not notice if they never worked.
  for (const char* name :
       {"copy-range", "clone", "clone-range", "dedupe", "reflink", "defragment", "move-extents"})
    EXPECT_TRUE(counters.successes.contains(name)) << name << " has never succeeded";
}

LAB_CASE(
    Fuzz, NewProgramsMatchTheModel, ForFuzzing(), Nightly(), TakesLong(),
    Guards("five minutes of new random programs, with races and crashes, find no bug that is not known")) {
  fuzz_in_case(lab, {.seed = lab.seed(), .volumes = 1000, .host_time = 5min});
}

}  // namespace fuzz_cases
}  // namespace o2lab
