// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace plan_test {

using testing::ElementsAre;
using testing::Pair;

TEST(NightlyPlan, ReturnsTheCaseDurationsOfEachLeg) {
  const TemporaryDir dir(testing::TempDir());
  const fs::path file = dir.path() / "plan.json";
  write_file(file, R"({"id": "a", "seed": 1, "shards": 2, "legs": [
    {"name": "lab-all", "kernel": "lab", "selection": "all", "topology": "", "kernels": {}, "image": "i",
     "cases": [{"name": "A.Long", "shard": 0, "seconds": 90.5}, {"name": "A.Short", "shard": 1, "seconds": 2}]},
    {"name": "debug-all", "kernel": "debug", "selection": "all", "topology": "", "kernels": {}, "image": "i",
     "cases": [{"name": "A.Long", "shard": 1, "seconds": 300}]}]})");
  const NightlyPlan plan = read_plan(file);
  EXPECT_THAT(expected_case_durations(find_planned_configuration(plan, "lab-all")),
              ElementsAre(Pair("A.Long", 90500ms), Pair("A.Short", 2s)));
  EXPECT_THAT(expected_case_durations(find_planned_configuration(plan, "debug-all")),
              ElementsAre(Pair("A.Long", 300s)));
}

}  // namespace plan_test
}  // namespace o2lab
