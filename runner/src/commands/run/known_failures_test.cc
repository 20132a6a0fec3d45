// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/known_failures.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"

namespace o2lab::known_failures_test {

KernelBuild kernel_from_json(const char* build_json) {
  KernelBuild out;
  out.info = nlohmann::json::parse(build_json);
  return out;
}

TEST(KnownFailures, AnEntryForAnUnknownKernelGetsAWarning) {
  const TemporaryDir dir(fs::temp_directory_path());
  RunArguments options;
  options.expected = dir.path() / "expected.toml";
  write_file(
      options.expected,
      "[[expected]]\ncase = 'Suite.*'\nkernel = 'stok'\nreason = 'r'\nlink = 'l'\nexpires = 2099-01-01\n");
  testing::internal::CaptureStderr();
  expected_failures_for_run(options);
  EXPECT_NE(testing::internal::GetCapturedStderr().find(
                "expected.toml:1: this expected-failure entry can never match: kernel stok"),
            std::string::npos);
}

TEST(KnownFailures, AnExpiredEntryOfTheShippedFileIsAnErrorOnlyInTheProjectsCi) {
  const TemporaryDir dir(fs::temp_directory_path());
  RunArguments options;
  options.run.repository = dir.path();
  fs::create_directory(dir.path() / "cases");
  write_file(dir.path() / "cases/expected.toml",
             "[[expected]]\ncase = 'Suite.*'\nreason = 'r'\nlink = 'l'\nexpires = 2020-01-01\n");
  const auto judge = [&](const char* own_ci) {
    const char* set = std::getenv("O2LAB_CI");
    const std::string before = set == nullptr ? "" : set;
    ::setenv("O2LAB_CI", own_ci, 1);
    const ExpectedFailures expected = expected_failures_for_run(options);
    ::setenv("O2LAB_CI", before.c_str(), 1);
    CaseResult result;
    result.suite = "Suite";
    result.name = "A";
    result.flavour = "stock";
    result.verdict = Verdict::fail;
    expected.apply_to_result(result);
    return result;
  };
  EXPECT_TRUE(judge("").failed_as_expected());
  EXPECT_NE(judge("").warnings.at(0).text.find("expired on 2020-01-01"), std::string::npos);
  EXPECT_TRUE(judge("1").failed());
  options.expected = dir.path() / "cases/expected.toml";
  EXPECT_TRUE(judge("").failed()) << "a file that the user names keeps its dates";
}

TEST(KnownFailures, UserTreeOrPatchCountsAsOwnKernel) {
  EXPECT_TRUE(is_user_supplied_kernel(kernel_from_json(R"({"source": {"kind": "tarball"}, "patches": []})")));
  EXPECT_TRUE(is_user_supplied_kernel(
      kernel_from_json(R"({"source": {"kind": "debian"}, "patches": [{"origin": "other"}]})")));
  EXPECT_FALSE(is_user_supplied_kernel(
      kernel_from_json(R"({"source": {"kind": "debian"}, "patches": [{"origin": "fixes"}]})")));
}

}  // namespace o2lab::known_failures_test
