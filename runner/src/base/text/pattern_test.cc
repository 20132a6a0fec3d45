// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/pattern.h"

#include <gtest/gtest.h>

#include "base/error.h"

namespace o2lab {
namespace pattern_test {

TEST(Pattern, MatchesAsGoogleTestFiltersDo) {
  EXPECT_TRUE(wildcard_matches("Fencing.*", "Fencing.HungDisk"));
  EXPECT_TRUE(wildcard_matches("*Hung*", "Fencing.HungDisk"));
  EXPECT_TRUE(wildcard_matches("Fencing.HungDis?", "Fencing.HungDisk"));
  EXPECT_TRUE(wildcard_matches("Fencing.HungDisk", "Fencing.HungDisk"));
  EXPECT_FALSE(wildcard_matches("Fencing", "Fencing.HungDisk"));
  EXPECT_FALSE(wildcard_matches("fencing.*", "Fencing.HungDisk"));
  EXPECT_FALSE(wildcard_matches("", "Fencing.HungDisk"));
}

TEST(Pattern, ReturnsGroupsPrefixAndSuffix) {
  const Pattern pattern("([a-z]+)(-)?([0-9])");
  EXPECT_FALSE(pattern.match_whole("<node1>"));
  const auto found = pattern.find_first("<node1>");
  ASSERT_TRUE(found);
  EXPECT_EQ(found->groups, (std::vector<std::string>{"node1", "node", "", "1"}));
  EXPECT_EQ(found->before + found->after, "<>");
  EXPECT_EQ(pattern.replace_all("a1 b-2", "#"), "# #");
  EXPECT_THROW(Pattern("("), Error);
}

}  // namespace pattern_test
}  // namespace o2lab
