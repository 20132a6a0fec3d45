// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/table/night_matrix.h"

#include <gmock/gmock.h>

#include <ranges>

#include "base/files/temporary_dir.h"

namespace o2lab::night_matrix_test {

TEST(NightMatrix, OnlyASweepWithABudgetPrecedesTheLongerUntestedRows) {
  const TemporaryDir dir(testing::TempDir());
  write_file(dir.path() / "matrix.json", R"({"schema": 1, "configurations": {
    "whole": {"cells": {"sweep": {"tried": "2"}}},
    "part": {"cells": {"sweep": {"tried": "3"}}},
    "lockdep": {"cells": {"A.One": {"tried": "1"}}}}})");
  std::vector<Configuration> table;
  const auto add = [&](const char* name, const char* kind) -> Configuration& {
    Configuration& row = table.emplace_back();
    row.name = name;
    row.kind = kind;
    return row;
  };
  add("main", "cases").is_main = true;
  add("whole", "sweep");
  add("lockdep", "cases");
  add("part", "sweep").options = {"--budget", "1h"};
  EXPECT_THAT(NightMatrix(dir.path()).in_order_of_turns(table) | std::views::transform(&Configuration::name) |
                  std::ranges::to<std::vector>(),
              testing::ElementsAre("main", "part", "lockdep", "whole"));
}

}  // namespace o2lab::night_matrix_test
