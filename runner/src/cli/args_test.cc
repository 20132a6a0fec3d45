// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/args.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/command.h"

namespace o2lab {
namespace args_test {

using testing::ElementsAre;

TEST(Args, KeepsBracketsInArguments) {
  CommandLine line;
  Args args("", {{"exec", ""}}, {"exec", "--at=[a,b]", "--regex", "[0-9]", "--", "[ 1 -ge 0 ]", "[]", "a,b"},
            line);
  std::vector<std::string> at, command;
  std::string regex, checked;
  args.add("--at", at, "").repeatable();
  args.add("--regex", regex, "").checked_by([&](const std::string& text) {
    checked = text;
    return "";
  });
  args.add("CMD", command, "").required();
  ASSERT_TRUE(args.parse());
  EXPECT_THAT(at, ElementsAre("[a,b]"));
  EXPECT_EQ(regex, "[0-9]");
  EXPECT_EQ(checked, "[0-9]");
  EXPECT_THAT(command, ElementsAre("[ 1 -ge 0 ]", "[]", "a,b"));
}

}  // namespace args_test
}  // namespace o2lab
