// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/nearest_name.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace nearest_name_test {

TEST(NearestName, FindsTyposButNotUnrelatedNames) {
  const std::vector<std::string> names{"run", "repro", "report", "Fencing"};
  EXPECT_EQ(nearest_name("rnu", names), "run");
  EXPECT_EQ(nearest_name("reprot", names), "repro");
  EXPECT_EQ(nearest_name("reports", names), "report");
  EXPECT_EQ(nearest_name("FENCNG", names), "Fencing");
  EXPECT_EQ(nearest_name("frobnicate", names), "");
  EXPECT_EQ(nearest_name("", names), "");
  EXPECT_EQ(nearest_name(std::string(100000, 'r'), names), "");
}

}  // namespace nearest_name_test
}  // namespace o2lab
