// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/bug_kernel.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace bug_kernel_test {

Bug bug_with(std::vector<std::string> kernels) {
  Bug bug;
  bug.kernels = std::move(kernels);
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
  bug.good.patches = {"/bugs/x/fix.patch"};
  EXPECT_EQ(bug_on_kernel(bug, "stock").bad.what(), "the patched kernel");
  bug = bug_on_kernel(bug, "debian");
  EXPECT_EQ(bug.bad.what(), "the unpatched kernel");
  EXPECT_EQ(bug.good.what(), "the unpatched kernel + fix.patch");
  EXPECT_EQ(build_name_of(bug, bug.good, "debian"), "debian");
}

TEST(BugKernel, OnDebianTheGoodKernelKeepsTheFixesIfOneOfThemFixesTheBug) {
  Bug bug = bug_with({"stock"});
  bug.bad.without = {"0001"};
  bug = bug_on_kernel(bug, "debian-7.3");
  EXPECT_EQ(bug.bad.what(), "the unpatched kernel");
  EXPECT_EQ(build_name_of(bug, bug.bad, "debian-7.3"), "debian-7.3");
  EXPECT_EQ(bug.good.what(), "the patched kernel");
  EXPECT_EQ(build_name_of(bug, bug.good, "debian-7.3"), "stock");
  EXPECT_EQ(bug.linux_version, "7.3");
}

TEST(BugKernel, PlainDebianHasTheVersionThatTheBugNames) {
  Bug bug = bug_with({"debian"});
  bug.linux_version = "6.1";
  bug.good.linux_version = "7.3";
  bug = bug_on_kernel(bug, "debian");
  EXPECT_EQ(build_name_of(bug, bug.bad, "debian"), "debian-6.1");
  EXPECT_EQ(build_name_of(bug, bug.good, "debian"), "debian-7.3");
  EXPECT_EQ(bug.good.what(), "the unpatched 7.3 kernel");
}

}  // namespace bug_kernel_test
}  // namespace o2lab
