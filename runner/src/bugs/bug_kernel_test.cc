// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/bug_kernel.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace bug_kernel_test {

Bug bug_with(std::vector<std::string> kernels) {
  Bug bug;
  bug.reproducing_flavours = std::move(kernels);
  return bug;
}

TEST(BugKernel, DebianMayReplaceStockButNoOtherConfiguration) {
  EXPECT_TRUE(can_run_on(bug_with({"stock"}), "debian"));
  EXPECT_TRUE(can_run_on(bug_with({"debian"}), "debian-7.3"));
  EXPECT_FALSE(can_run_on(bug_with({"debug"}), "debian"));
  EXPECT_FALSE(can_run_on(bug_with({"debian"}), "stock"));
}

TEST(BugKernel, OnDebianGoodAndBadKernelGetOnlyTheirOwnPatches) {
  Bug bug = bug_with({"debian"});
  bug.good_kernel.patches = {"/bugs/x/fix.patch"};
  EXPECT_EQ(adapt_bug_to_kernel(bug, "stock").bad_kernel.description(), "the patched kernel");
  bug = adapt_bug_to_kernel(bug, "debian");
  EXPECT_EQ(bug.bad_kernel.description(), "the unpatched kernel");
  EXPECT_EQ(bug.good_kernel.description(), "the unpatched kernel + fix.patch");
  EXPECT_FALSE(compares_binary_kernels(bug, "debian"));
  EXPECT_EQ(kernel_make_variable_value(bug, bug.good_kernel, "debian"), "debian");
}

TEST(BugKernel, OnDebianTheGoodKernelKeepsTheFixesIfOneOfThemFixesTheBug) {
  Bug bug = bug_with({"stock"});
  bug.bad_kernel.omitted_fix_numbers = {"0001"};
  bug = adapt_bug_to_kernel(bug, "debian-7.3");
  EXPECT_EQ(bug.bad_kernel.description(), "the unpatched kernel");
  EXPECT_EQ(kernel_make_variable_value(bug, bug.bad_kernel, "debian-7.3"), "debian-7.3");
  EXPECT_EQ(bug.good_kernel.description(), "the patched kernel");
  EXPECT_EQ(kernel_make_variable_value(bug, bug.good_kernel, "debian-7.3"), "stock");
  EXPECT_EQ(bug.linux_version, "7.3");
  EXPECT_FALSE(compares_binary_kernels(bug, "debian-7.3"));
}

TEST(BugKernel, PlainDebianHasTheVersionThatTheBugNames) {
  Bug bug = bug_with({"debian"});
  bug.linux_version = "6.1";
  bug.good_kernel.linux_version = "7.3";
  bug = adapt_bug_to_kernel(bug, "debian");
  EXPECT_EQ(kernel_make_variable_value(bug, bug.bad_kernel, "debian"), "debian-6.1");
  EXPECT_EQ(kernel_make_variable_value(bug, bug.good_kernel, "debian"), "debian-7.3");
  EXPECT_EQ(bug.good_kernel.description(), "the unpatched 7.3 kernel");
  EXPECT_TRUE(compares_binary_kernels(bug, "debian"));
  EXPECT_FALSE(compares_binary_kernels(bug, "debug"));
}

}  // namespace bug_kernel_test
}  // namespace o2lab
