// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/builds/prepare_run.h"

#include <gtest/gtest.h>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/text/strings.h"

namespace o2lab {
namespace prepare_run_test {

TEST(MayLoadGfs2, IsTrueOnlyForCasesThatCanReachIt) {
  const TemporaryDir dir(testing::TempDir());
  RunOptions run;
  run.repository = dir.path();
  const auto may_load = [&](const char* name, const char* text) {
    CaseSpec spec;
    spec.file = dir.path() / name;
    write_file(spec.file, text);
    return may_load_gfs2(run, spec);
  };
  EXPECT_TRUE(may_load("program.c", "int main() {}"));
  EXPECT_TRUE(may_load("program.syz", ""));
  EXPECT_TRUE(may_load("script.sh", "mount -t gfs2 /dev/loop0 /mnt"));
  write_file(dir.path() / "helper.sh", "modprobe gfs2");
  EXPECT_TRUE(may_load("script.sh", ". \"$(dirname \"$0\")/helper.sh\""));
  EXPECT_FALSE(may_load("script.sh", "mount -t ocfs2 /dev/loop0 /mnt"));
  EXPECT_FALSE(may_load("cases.cc", "// Another case of this file runs on gfs2."));
  CaseSpec spec;
  spec.requirements.modules = {"nfsd"};
  EXPECT_FALSE(may_load_gfs2(run, spec));
  spec.requirements.modules.insert("fs-gfs2");
  EXPECT_TRUE(may_load_gfs2(run, spec));
}

KernelBuild built(const char* name, const char* version, const std::vector<std::string>& patches) {
  KernelBuild kernel;
  kernel.flavour = name;
  kernel.info = {{"source", {{"version", version}}}, {"patches", nlohmann::json::array()}};
  for (const std::string& patch : patches) kernel.info["patches"].push_back({{"name", patch}});
  return kernel;
}

TEST(KernelMismatch, WarnsOfAKernelFromBeforeAnEdit) {
  const KernelBuild stock = built("stock", "6.12", {"new"});
  EXPECT_TRUE(contains(kernel_mismatch_warning(stock, built("debug", "6.12", {"old"})),
                       "the kernel debug, which was built from other patches than patched"));
  EXPECT_TRUE(contains(kernel_mismatch_warning(stock, built("stock@none", "7.3", {})), "another source"));
  EXPECT_NE(kernel_mismatch_warning(built("stock", "7.3", {}), built("debug", "6.12", {"old"})), "");
}

TEST(KernelMismatch, AcceptsIntendedDifferences) {
  const KernelBuild stock = built("stock", "6.12", {"a", "b"});
  const KernelBuild debug = built("debug", "6.12", {"a", "b"});
  EXPECT_EQ(kernel_mismatch_warning(stock, debug), "");
  EXPECT_EQ(kernel_mismatch_warning(stock, built("stock@none", "6.12", {})), "");
  EXPECT_EQ(kernel_mismatch_warning(stock, built("debian-7.3", "7.3", {})), "");
  EXPECT_EQ(kernel_mismatch_warning(built("debian", "6.12", {}), debug), "");
  EXPECT_EQ(kernel_mismatch_warning(built("stock@01", "6.12", {"a"}), debug), "");
}

}  // namespace prepare_run_test
}  // namespace o2lab
