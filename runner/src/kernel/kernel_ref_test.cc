// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_ref.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/paths.h"

namespace o2lab::kernel_ref_test {

TEST(KernelRef, SplitsFlavourAndVariant) {
  const KernelRef kernel("debug@fence-late");
  EXPECT_EQ(kernel.base().name(), "debug");
  EXPECT_EQ(kernel.variant(), "fence-late");
  EXPECT_EQ(kernel.with_base("lab").name(), "lab@fence-late");
  EXPECT_FALSE(kernel.is_flavour());
  EXPECT_FALSE(KernelRef("stock").has_variant());
  EXPECT_TRUE(KernelRef("stock").is_flavour());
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

TEST(KernelRef, OtherSpellingsGetTheStoredName) {
  for (const auto& [text, name] : std::vector<std::pair<const char*, const char*>>{
           {"patched", "stock"},
           {"patched@05", "stock@05"},
           {"patched-mine", "patched-mine"},
           {"6.12", "debian"},
           {"v7.3", "debian-7.3"},
           {"6.1.76", "debian-6.1.76"},
           {"6.1@6.1.76-1", "debian-6.1.76-1"},
           {"7.3.8-1~bpo13+1", "debian-7.3.8-1~bpo13+1"},
           {"6.12.100+deb12-rt-amd64", "debian-6.12.100+deb12-rt-amd64"},
           {"linux-image-6.1.0-18-amd64-unsigned", "debian-6.1.0-18-amd64"}})
    EXPECT_EQ(KernelRef(text).name(), name);
  for (const char* other : {"5.15.0-91-generic", "6.1.0-18-arm64", "6.8.12-4-pve",
                            "5.15.0-200.131.27.el9uek.x86_64", "debian-6.1-prefixes"})
    EXPECT_FALSE(KernelRef(other).is_debian()) << other;
}

TEST(KernelRef, NamesForFilesAreWellFormed) {
  EXPECT_EQ(KernelRef::for_files(false, "linux-image-6.1.0-18-amd64_6.1.76-1_amd64.deb", "0123456789").name(),
            "binary-6.1.0-18-amd64-012345");
  const KernelRef tree = KernelRef::for_files(true, "Ann's tree@work", "0123456789");
  EXPECT_EQ(tree.name(), "tree-Ann-s-tree-work-012345");
  EXPECT_EQ(KernelRef("@none").resolved_for(tree), tree);
}

}  // namespace o2lab::kernel_ref_test
