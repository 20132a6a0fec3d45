// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/node_numbers.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace node_numbers_test {

TEST(NodeNumbers, TranslateListedNodesBothWays) {
  const NodeNumbers numbers({200, 0, 65});
  EXPECT_EQ(numbers.of_first(4), (std::vector{200, 0, 65, 4}));
  EXPECT_EQ(numbers.nodes_of({0, 65}), (std::set{2, 3}));
  EXPECT_EQ(numbers.lowest_of({1, 2, 3}), 2);
  EXPECT_EQ(numbers.highest_of({2, 3}), 3);
}

TEST(NodeNumbers, NoOtherNumberIsTakenForANode) {
  for (const std::vector<int>& listed : {std::vector<int>{}, {0, 1, 2}, {2, 3, 4}, {3, 1, 2}, {254, 5, 0}}) {
    const NodeNumbers numbers(listed);
    for (int i = -1; i <= 256; ++i) {
      EXPECT_EQ(numbers.node_of(numbers.number_of(i)), i);
      EXPECT_EQ(numbers.number_of(numbers.node_of(i)), i);
    }
    EXPECT_EQ(numbers.node_of(255), 255) << "o2cb's value for no node";
  }
}

}  // namespace node_numbers_test
}  // namespace o2lab
