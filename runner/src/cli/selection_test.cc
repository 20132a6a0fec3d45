// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/selection.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace selection_test {

bool add(const char* name, bool real_time) {
  CaseSpec spec;
  spec.suite = "SelectionTest";
  spec.name = name;
  spec.real_time = real_time;
  return register_case(spec, nullptr, {});
}

std::string topology_for(const std::string& name, const char* clock, const char* selection = "lab-test") {
  static const bool added = add("Case", false) && add("Script", true);
  EXPECT_TRUE(added);
  RunOptions run;
  run.clock = pace_from(clock);
  return default_topology({{"SelectionTest." + name}, selection, {}, {}}, run);
}

TEST(DefaultTopology, HasTheKernelsTimeoutsWhereTheyCostLittle) {
  EXPECT_EQ(topology_for("Case", "auto"), "kernel-defaults");
  EXPECT_EQ(topology_for("Case", "real"), "");
  EXPECT_EQ(topology_for("Script", "auto"), "") << "a script waits in real time";
  EXPECT_EQ(topology_for("*", "auto"), "kernel-defaults");
}

TEST(DefaultTopology, OfTheNightIsThatOfTheKernel) {
  EXPECT_EQ(topology_for("Script", "real", "nightly"), "kernel-defaults");
}

}  // namespace selection_test
}  // namespace o2lab
