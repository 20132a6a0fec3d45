// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/mainline_cases.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "cli/cases/selection.h"

namespace o2lab {
namespace mainline_cases_test {

using testing::HasSubstr;

class MainlineCases : public testing::Test {
 protected:
  MainlineCases() {
    run_.repository = dir_.path();
    fs::create_directories(dir_.path() / "cases/bugs/one");
    write_file(dir_.path() / "cases/bugs/one/bug.toml", R"(title = "a bug"
source = ["a report"]
case = "Fix.Recorded"
kernels = ["stock"]
symptom = {verdict = "late"}
bad = {without = ["0001"]}
expect = {rate = 1.0, one_run = "10 s"}
)");
  }

  void use_unpatched_kernel(const std::string& name, const std::string& config) {
    run_.flavour = name;
    const fs::path kernel = dir_.path() / "build/kernel" / name;
    fs::create_directories(kernel);
    for (const char* file : {"vmlinux", "modules.erofs", "release"}) write_file(kernel / file, "");
    write_file(kernel / "build.json", R"({"source": {"kind": "debian", "base": "6.12"}})");
    write_file(kernel / "config", config);
  }

  static CaseSpec spec_of(const char* name, const std::vector<CaseOption>& options) {
    CaseSpec spec;
    spec.suite = "Fix";
    spec.name = name;
    for (const CaseOption& option : options) option(spec);
    return spec;
  }

  const TemporaryDir dir_{testing::TempDir()};
  RunOptions run_;
};

TEST_F(MainlineCases, RunUnpatchedOnlyIfABugRecordNamesThem) {
  use_unpatched_kernel("debian", "");
  EXPECT_EQ(missing_part_skip_reason(run_, spec_of("Recorded", {Part("00")})), "");
  EXPECT_EQ(missing_part_skip_reason(run_, spec_of("Recorded", {FromPart("00")})), "");
  EXPECT_THAT(missing_part_skip_reason(run_, spec_of("Other", {Part("10")})),
              testing::StartsWith("needs `--kernel patched`"));
  EXPECT_THAT(missing_part_skip_reason(run_, spec_of("Other", {Part("00")})), HasSubstr("needs part 00"));
  EXPECT_THAT(missing_part_skip_reason(run_, spec_of("Other", {UserMode()})), HasSubstr("needs part 10"));
  EXPECT_THAT(missing_part_skip_reason(run_, spec_of("Recorded", {Part("00"), FromPart("10")})),
              HasSubstr("needs part"));
}

TEST_F(MainlineCases, UseTheUsersKernelIfItHasLockdep) {
  const CaseSpec recorded = spec_of("Recorded", {OnKernel("debug"), Part("00")});
  use_unpatched_kernel("debian", "# CONFIG_PROVE_LOCKING is not set\n");
  EXPECT_FALSE(can_use_lockdep_of_run(run_, recorded));
  use_unpatched_kernel("debian", "CONFIG_PROVE_LOCKING=y\n");
  EXPECT_TRUE(can_use_lockdep_of_run(run_, recorded));
  EXPECT_FALSE(can_use_lockdep_of_run(run_, spec_of("Other", {OnKernel("debug"), Part("00")})));
}

}  // namespace mainline_cases_test
}  // namespace o2lab
