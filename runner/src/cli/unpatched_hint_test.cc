// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/unpatched_hint.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "caseapi/case_spec.h"
#include "script/script_case.h"

namespace o2lab {
namespace unpatched_hint_test {

using nlohmann::json;
using testing::EndsWith;

json build_json(const char* flavour, size_t patches) {
  return {{"flavour", flavour},
          {"source", {{"kind", "debian"}, {"base", "6.12"}}},
          {"patches", std::vector<json>(patches, json::object())}};
}

TEST(UnpatchedHint, IsGivenForAScriptThatPassedOnAPatchedKernel) {
  const TemporaryDir dir(testing::TempDir());
  for (const auto& [name, patches] : {std::pair("stock", 83U), std::pair("debian", 0U)}) {
    const fs::path kernel = dir.path() / "build/kernel" / name;
    fs::create_directories(kernel);
    for (const char* file : {"vmlinux", "modules.erofs", "release"}) write_file(kernel / file, "");
    write_file(kernel / "build.json", build_json("stock", patches).dump());
  }
  const std::string script = dir.path() / "hint-report.sh";
  write_file(script, "node1 true\n");
  std::vector<CaseResult> results{result_without_run(find_case(register_script(script))->spec)};
  RunOptions run;
  run.repository = dir.path();
  run.flavour = "stock";
  EXPECT_EQ(hint_to_rerun_script_unpatched(run, {results[0].full_name()}, results),
            "hint-report.sh passed on a patched kernel; to test the unpatched one, use `--kernel debian`");
  EXPECT_EQ(hint_to_rerun_script_unpatched(run, {}, results), "") << "the user did not name it";
  run.flavour = "debian";
  EXPECT_EQ(hint_to_rerun_script_unpatched(run, {results[0].full_name()}, results), "");
  run.flavour = "stock";
  results.push_back(results[0]);
  results[1].verdict = Verdict::fail;
  EXPECT_EQ(hint_to_rerun_script_unpatched(run, {results[0].full_name()}, results), "")
      << "it reproduced once";

  const std::string steps = dir.path() / "steps.sh";
  write_file(steps, "node1 true\n");
  register_script(steps, kBugSuite, "HintReport");
  EXPECT_THAT(hint_to_rerun_script_unpatched(run, {"Bug.HintReport"},
                                             {result_without_run(find_case("Bug.HintReport")->spec)}),
              testing::StartsWith("Bug.HintReport passed on a patched kernel;"));
}

TEST(UnpatchedHint, IsGivenForABugThatDidNotReproduceOnAPatchedKernel) {
  Bug bug;
  bug.id = "mine";
  bug.toml_file = "mine/bug.toml";
  KernelBuild bad;
  bad.info = build_json("stock", 83);
  EXPECT_THAT(hint_to_rerun_bug_unpatched(bug, bad), EndsWith(" repro mine --kernel debian`"));
  bad.info = build_json("debug", 83);
  EXPECT_THAT(hint_to_rerun_bug_unpatched(bug, bad),
              EndsWith("set series_end = \"none\" in [bad] of mine/bug.toml"));
  bug.bad_kernel.last_series_part = "none";
  bad.info = build_json("stock", 1);
  EXPECT_EQ(hint_to_rerun_bug_unpatched(bug, bad), "") << "the patch is the bug's own";
}

}  // namespace unpatched_hint_test
}  // namespace o2lab
