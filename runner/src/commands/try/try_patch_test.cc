// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/try_patch.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "base/shell_words.h"

namespace o2lab::try_patch_test {

TEST(TryPatch, CacheKeyDependsOnTheImageThatTheCaseBoots) {
  const TemporaryDir repository(fs::temp_directory_path());
  const auto build = [&](const char* image, const char* hash) {
    const fs::path dir = repository.path() / "build/image" / image;
    fs::create_directories(dir);
    write_file(dir / "root.erofs", "");
    write_file(dir / "image.json", nlohmann::json{{"hash", hash}}.dump());
  };
  RunOptions run;
  run.repository = repository.path();
  RegisteredCase usual;
  usual.spec.file = "case.cc";
  RegisteredCase on_stack = usual;
  on_stack.spec.topology = "stack-three-node";
  build("default", "1");
  build("stack", "2");
  const std::string of_usual = key_of_case(run, usual), of_stack = key_of_case(run, on_stack);
  build("stack", "3");
  EXPECT_EQ(key_of_case(run, usual), of_usual);
  EXPECT_NE(key_of_case(run, on_stack), of_stack);
}

TEST(TryPatch, KernelsDifferByVmlinuxOrModules) {
  const TemporaryDir one(fs::temp_directory_path()), other(fs::temp_directory_path());
  for (const char* file : {"vmlinux", "modules.erofs"}) {
    write_file(one.path() / file, "old");
    write_file(other.path() / file, "new");
    EXPECT_FALSE(have_same_binaries(one.path(), other.path())) << file;
    write_file(other.path() / file, "old");
    EXPECT_TRUE(have_same_binaries(one.path(), other.path())) << file;
  }
}

TEST(TryPatch, BaseNameShowsTheFlavourThatWasBuilt) {
  EXPECT_EQ(base_kernel_label("stock@none", "stock"), "stock@none");
  EXPECT_EQ(base_kernel_label("stock@none", "lab"), "lab@none");
  EXPECT_EQ(base_kernel_label("debug@none", "debug"), "debug@none");
  EXPECT_EQ(base_kernel_label("7.3", "stock"), "7.3");
  EXPECT_EQ(base_kernel_label("7.3", "lab"), "7.3, flavour lab");
}

TEST(TryPatch, CommandToRepeatACaseNeedsOnlyThePatchFile) {
  const TemporaryDir mails(fs::temp_directory_path());
  write_file(mails.path() / "fix.eml", "");
  TrySetup setup;
  setup.base = kDefaultBase;
  EXPECT_EQ(shell_line(args_to_try_case(setup, {mails.path() / "fix.eml"})),
            "try fix.eml --topology short --cases");
  setup.base = "7.3";
  setup.whole = true;
  setup.run.topology = "kernel-defaults";
  EXPECT_EQ(shell_line(args_to_try_case(setup, {"-"})),
            "try PATCH --kernel 7.3 --whole --topology kernel-defaults --cases");
}

}  // namespace o2lab::try_patch_test
