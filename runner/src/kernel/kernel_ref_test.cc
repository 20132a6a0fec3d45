// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_ref.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/paths.h"

namespace o2lab::kernel_ref_test {

TEST(KernelRef, SplitsFlavourAndVariant) {
  const KernelRef kernel("debug@fence-late");
  EXPECT_EQ(kernel.base().name(), "debug");
  EXPECT_EQ(kernel.variant(), "fence-late");
  EXPECT_EQ(kernel.with_base("lab").name(), "lab@fence-late");
  EXPECT_TRUE(kernel.is_built_on_demand());
  EXPECT_TRUE(kernel.is_instrumented());
  EXPECT_FALSE(KernelRef("stock").has_variant());
  EXPECT_FALSE(KernelRef("stock").is_built_on_demand());
}

TEST(KernelRef, ParsesTheVersionOfDebian) {
  EXPECT_EQ(KernelRef("debian-7.3").debian_version(), "7.3");
  EXPECT_EQ(KernelRef::debian("7.3").name(), "debian-7.3");
  EXPECT_EQ(KernelRef::debian(kDefaultDebianVersion).name(), "debian");
  EXPECT_THAT(read_file(repository_root() / "kernel-config/lib/common.sh"),
              testing::HasSubstr("\ndefault_version=" + KernelRef("debian").debian_version() + "\n"));
  for (const char* other :
       {"stock", "debian-", "debian-7", "debian@none", "debian-bug-x-bad", "debian-7.3-prefixes"})
    EXPECT_FALSE(KernelRef(other).is_debian()) << other;
}

TEST(KernelRef, ResolvesAVariantAgainstTheKernelOfTheCase) {
  const auto resolve = [](const char* name, const char* of_case) {
    return KernelRef(name).resolved_for(KernelRef(of_case)).name();
  };
  EXPECT_EQ(resolve("@none", "debug"), "debug@none");
  EXPECT_EQ(resolve("@none", "debian-7.3"), "debian-7.3");
  EXPECT_EQ(resolve("@05", "debian"), "stock@05");
  EXPECT_EQ(resolve("lab@05", "debug"), "lab@05");
}

TEST(KernelRef, RejectsMalformedNames) {
  for (const char* name : {"stock", "@05", "debian-7.3", "stock@fence-late"})
    EXPECT_TRUE(KernelRef(name).is_well_formed()) << name;
  for (const char* name : {"stock@", "a@b@c", "../stock", "my kernel"})
    EXPECT_FALSE(KernelRef(name).is_well_formed()) << name;
}

TEST(KernelRef, LinkNamesKeepTheirSpelling) {
  const KernelRef stock("stock");
  EXPECT_EQ(stock.with_prefixes().dir("/repo"), "/repo/build/kernel/stock-prefixes");
  EXPECT_EQ(stock.with_variant("05").dir().native(), "build/kernel/stock@05");
  EXPECT_EQ(stock.with_probes().name(), "stock-probes");
  EXPECT_EQ(stock.for_bug("x", true).name(), "stock-bug-x-bad");
  EXPECT_EQ(stock.for_bug("x", false).name(), "stock-bug-x-good");
  EXPECT_EQ(KernelRef::for_bisection(42, "7").name(), "bisect-42-7");
  EXPECT_EQ(KernelRef("bisect-42-7-prefixes").bisection_pid(), 42);
  EXPECT_EQ(KernelRef("bisect-mine").bisection_pid(), std::nullopt);
}

}  // namespace o2lab::kernel_ref_test
