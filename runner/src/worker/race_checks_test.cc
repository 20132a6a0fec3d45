// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/race_checks.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace race_checks_test {

CaseSpec case_of_suite(const char* suite) {
  CaseSpec spec;
  spec.suite = suite;
  spec.file = "cases/any.cc";
  return spec;
}

TEST(RaceChecks, SweepsAndRacesGetPoisonAndPreemption) {
  for (const char* suite : {"Scenario", "Sweep", "SweepPoint", "Races"})
    EXPECT_EQ(kernel_parameters_of_case(case_of_suite(suite), {"nokaslr"}), "slub_debug=FZP preempt=full");
  EXPECT_EQ(kernel_parameters_of_case(case_of_suite("Fencing"), {}), "");
}

TEST(RaceChecks, RequestedParametersWin) {
  CaseSpec spec = case_of_suite("Races");
  for (const char* word : {"slub_debug=-", "slab_debug=U,dlm_rsb", "slub-debug"})
    EXPECT_EQ(kernel_parameters_of_case(spec, {word}), "preempt=full") << word;
  EXPECT_EQ(kernel_parameters_of_case(spec, {"preempt=none"}), "slub_debug=FZP");
  spec.extra_cmdline = "slub_debug=P oops=panic";
  EXPECT_EQ(kernel_parameters_of_case(spec, {}), "slub_debug=P oops=panic preempt=full");
}

TEST(RaceChecks, ScriptsOfTheSweepAreRecognisedByTheirCommands) {
  const TemporaryDir dir(fs::temp_directory_path());
  CaseSpec spec = case_of_suite("Script");
  spec.file = dir.path() / "steps.sh";
  EXPECT_FALSE(looks_for_races(spec));
  const auto is_recognised = [&](const char* text) {
    write_file(spec.file, text);
    return looks_for_races(spec);
  };
  EXPECT_TRUE(is_recognised("node1 true\nsweep_begin\nnode2 sync\nsweep_end\n"));
  EXPECT_TRUE(is_recognised("scenario Scenario.Mount\n"));
  EXPECT_TRUE(is_recognised("fault kill sender --before DEREF_LOCKRES --in-section\n. ./common.sh\n"));
  EXPECT_FALSE(is_recognised("# scenario\nnode1 'echo sweep_begin'\nfault kill 2\n"));
}

}  // namespace race_checks_test
}  // namespace o2lab
