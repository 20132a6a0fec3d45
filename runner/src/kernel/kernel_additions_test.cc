// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_additions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/installed.h"
#include "kernel/usable_fixes.h"

namespace o2lab::kernel_additions_test {

TEST(KernelAdditions, HaveOneSpellingInANameAndDoNotTakeADebianSuffix) {
  EXPECT_EQ(KernelRef("6.1+lockdep+fixes").name(), "debian-6.1+fixes+lockdep");
  EXPECT_EQ(KernelRef("patched+kasan@none").name(), "stock+kasan@none");
  EXPECT_EQ(kernel_name_for_users("stock+kasan@none"), "patched+kasan@none");
  EXPECT_FALSE(has_additions(KernelRef("debian-6.12.9+bpo-amd64")));
  EXPECT_EQ(without_additions(KernelRef("debian-6.1.76-1~bpo11+1+fixes")).debian_version(),
            "6.1.76-1~bpo11+1");
}

TEST(KernelAdditions, MakeACompiledKernelThatIsStillTheUsers) {
  for (const char* name : {"debian+fixes", "debian-6.1.76-1+fixes", "binary-linux-123456+lockdep"}) {
    EXPECT_FALSE(KernelRef(name).is_binary()) << name;
    EXPECT_TRUE(KernelRef(name).is_external()) << name;
  }
  EXPECT_EQ(KernelRef("@none").resolved_for(KernelRef("debian+lockdep")).name(), "debian+lockdep");
  EXPECT_EQ(KernelRef("@none").resolved_for(KernelRef("debian+fixes")).name(), "debian+fixes@none");
}

TEST(UsableFixes, BothKernelsEndWithoutTheFixesThatEitherCannotHave) {
  FixNumbers base, change{"1"};
  int builds = 0;
  const auto build = [&builds](FixNumbers& kernel, const char* conflict) {
    return [&builds, &kernel, conflict](FixNumbers fixes) {
      ++builds;
      fixes.insert(conflict);
      return kernel = fixes;
    };
  };
  EXPECT_EQ(build_with_same_fixes(change, build(base, "1"), build(change, "1")), FixNumbers{"1"});
  EXPECT_EQ(builds, 1);
  EXPECT_THAT(build_with_same_fixes(change, build(base, "2"), build(change, "1")),
              testing::ElementsAre("1", "2"));
  EXPECT_EQ(base, change);
}

}  // namespace o2lab::kernel_additions_test
