// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_builder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"

namespace o2lab::kernel_builder_test {

using testing::HasSubstr;

/// A repository whose build.sh only records how it was called.
class KernelBuilderTest : public testing::Test {
 protected:
  KernelBuilderTest() {
    fs::create_directories(root_ / "kernel-config");
    write_file(root_ / "kernel-config/build.sh",
               "#!/bin/sh\necho \"$1 $KERNEL $KERNEL_LINK [$KERNEL_SRC]\" >\"${0%/*}/call\"\n", 0755);
  }
  std::string last_call() const { return read_file(root_ / "kernel-config/call"); }

  const TemporaryDir dir_{testing::TempDir()};
  const fs::path root_ = dir_.path();
  StopFd stop_;
};

TEST_F(KernelBuilderTest, SplitsTheSeriesAfterTheRequestedPatch) {
  KernelBuilder(root_, stop_, "7.3")
      .build_first_patches("lab", {{"/p/a", ""}, {"/p/b", ""}, {"/p/c", ""}}, 2, root_ / "work",
                           KernelRef("step"), nullptr);
  EXPECT_EQ(last_call(), "--prefixes lab step [7.3]\n");
  EXPECT_THAT(read_file(root_ / "work/series-2"), HasSubstr("\n/p/a\n/p/b\n# part rest: the rest\n/p/c\n"));
}

TEST_F(KernelBuilderTest, VariantOfTheNewestKernelUsesThatKernel) {
  const fs::path dir = root_ / "build/kernel/stock";
  fs::create_directories(dir);
  for (const char* file : {"vmlinux", "modules.erofs", "release"}) write_file(dir / file, "x");
  for (const auto& [version, source] : {std::pair("1", "[6.12]"), std::pair("2", "[6.12@2]")}) {
    const nlohmann::json info{{"kind", "debian"}, {"base", "6.12"}, {"version", version}, {"recorded", "1"}};
    write_file(dir / "build.json", nlohmann::json{{"source", info}}.dump());
    KernelBuilder(root_, stop_, "").build_prefixes("stock", "", nullptr);
    EXPECT_THAT(last_call(), HasSubstr(source));
  }
}

TEST_F(KernelBuilderTest, ChosenSourceOverridesTheDefaultOfARecipe) {
  const ModuleRecipe recipe{"stock", "none", {}, {}, "6.1"};
  KernelBuilder(root_, stop_, "").build_modules(recipe, KernelRef("bad"), nullptr);
  EXPECT_EQ(last_call(), "--modules stock bad [6.1]\n");
  KernelBuilder(root_, stop_, "7.3").build_modules(recipe, KernelRef("bad"), nullptr);
  EXPECT_EQ(last_call(), "--modules stock bad [7.3]\n");
}

}  // namespace o2lab::kernel_builder_test
