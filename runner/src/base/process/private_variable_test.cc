// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/private_variable.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "base/process/process.h"

namespace o2lab {
namespace private_variable_test {

ProgramResult print_in_child(const std::string& name) {
  return run_program({"printenv", name}, Deadline::in(20s));
}

TEST(PrivateVariable, ChildrenGetTheOriginalValue) {
  ::setenv("O2LAB_TEST_PRIVATE", "original", 1);
  set_private_variable("O2LAB_TEST_PRIVATE", "first");
  set_private_variable("O2LAB_TEST_PRIVATE", "second");
  EXPECT_STREQ(std::getenv("O2LAB_TEST_PRIVATE"), "second");
  EXPECT_EQ(print_in_child("O2LAB_TEST_PRIVATE").out, "original\n");
}

TEST(PrivateVariable, ChildrenDoNotGetAVariableThatWasNotSet) {
  set_private_variable("O2LAB_TEST_PRIVATE_NEW", "value");
  EXPECT_STREQ(std::getenv("O2LAB_TEST_PRIVATE_NEW"), "value");
  EXPECT_EQ(print_in_child("O2LAB_TEST_PRIVATE_NEW").status.code, 1);
}

}  // namespace private_variable_test
}  // namespace o2lab
