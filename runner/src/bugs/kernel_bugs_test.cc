// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/kernel_bugs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "base/text/strings.h"

namespace o2lab::kernel_bugs_test {

using testing::HasSubstr;

const std::string kFixed = "bad.without = ['0001', '0002']\n",
                  kUnfixed = "[bad]\n[affects]\nunfixed = true\n";

Bug bug_from(const std::string& keys) {
  return parse_bug(
      "title = 't'\nsource = []\ncase = 'A.B'\nkernels = ['lab']\nsymptom.verdict = 'v'\n"
      "expect = {rate = 1, one_run = '1 s'}\n" +
          keys,
      "/b/bug.toml", BugReferences::unchecked);
}

bool may_have(const std::string& keys, const char* build_json, const fs::path& dir = {},
              const KnownBugPolicy& policy = {}) {
  KernelBuild kernel;
  kernel.info = nlohmann::json::parse(build_json);
  kernel.dir = dir;
  return !bugs_of_kernel(kernel, std::vector{bug_from(keys)}, policy).possible.empty();
}

TEST(KernelBugs, KernelMayHaveABugUnlessItHasTheFix) {
  EXPECT_TRUE(may_have(kFixed, "{}"));
  EXPECT_TRUE(may_have(kFixed, R"({"present_fixes": ["0002"]})"));
  EXPECT_TRUE(may_have(kFixed, R"({"patches": [{"name": "0001-mine.patch", "origin": "other"}]})"));
  EXPECT_FALSE(may_have(kFixed, R"({"patches": [{"name": "0001-a.patch", "origin": "fixes"}]})"));
  EXPECT_FALSE(may_have(kFixed, R"({"present_fixes": ["0001"]})"));
  EXPECT_FALSE(may_have(kFixed, R"({"without": ["0001"]})"));
  EXPECT_FALSE(may_have("[bad]", "{}")) << "a folder alone excuses nothing";
}

TEST(KernelBugs, StrictModeKeepsOnlyUnfixedBugs) {
  EXPECT_FALSE(may_have(kFixed, "{}", {}, {.is_strict = true}));
  EXPECT_TRUE(may_have(kUnfixed, "{}", {}, {.is_strict = true}));
}

TEST(KernelBugs, FixOfTheReferenceKernelIsRequired) {
  KernelBuild kernel, reference;
  kernel.info["source"] = {{"kind", "tree"}, {"base", "7.3"}};
  reference.info = {{"source", {{"kind", "tree"}, {"base", "6.12"}}}, {"present_fixes", {"0001"}}};
  for (const char* id : {"append-lost", "deleted-file-keeps-space"}) {
    const auto count = [&](const KnownBugPolicy& policy) {
      return std::ranges::count(bugs_of_kernel(kernel, repository_root(), policy).possible, id, &Bug::id);
    };
    EXPECT_EQ(count({.reference = reference}), 0) << id;
    EXPECT_EQ(count({}), 1) << id;
  }
}

TEST(KernelBugs, VersionsAndOptionsLimitABug) {
  constexpr const char* kTree = R"({"source": {"kind": "tree", "base": "6.12"}})";
  EXPECT_TRUE(may_have(kUnfixed + "since = '6.5'\nbefore = '6.13'", kTree));
  EXPECT_FALSE(may_have(kUnfixed + "since = '6.13'", kTree));
  EXPECT_FALSE(may_have(kUnfixed + "before = '6.12'", kTree));
  EXPECT_TRUE(may_have(kFixed + "linux = '6.1'", kTree));
  EXPECT_FALSE(may_have(kFixed + "linux = '6.1'", R"({"source": {"kind": "debian", "base": "6.12"}})"));
  const TemporaryDir dir(fs::temp_directory_path());
  write_file(dir.path() / "config", "CONFIG_A=y\n# CONFIG_B is not set\n");
  EXPECT_TRUE(may_have(kUnfixed + "config = 'A'", kTree, dir.path()));
  EXPECT_FALSE(may_have(kUnfixed + "config = 'B'", kTree, dir.path()));
}

TEST(KernelBugs, EnterpriseKernelMayHaveABugOfALaterVersion) {
  constexpr const char* kTree = R"({"source": {"kind": "tree", "base": "5.14"}})";
  const TemporaryDir dir(fs::temp_directory_path());
  EXPECT_FALSE(may_have(kUnfixed + "since = '6.4'", kTree, dir.path()));
  write_file(dir.path() / "config", "# CONFIG_RHEL_DIFFERENCES is not set\n");
  EXPECT_TRUE(may_have(kUnfixed + "since = '6.4'", kTree, dir.path()));
  EXPECT_FALSE(may_have(kUnfixed + "before = '5.10'", kTree, dir.path()));
}

TEST(KernelBugs, BackportLimitsABugInItsStableSeries) {
  const auto is_affected = [](const std::string& base, const char* rest) {
    const nlohmann::json info = {{"source", {{"base", base}, {"version", base + rest}}}};
    return may_have(kUnfixed + "before = '6.1.180, 7.3.4'", info.dump().c_str());
  };
  EXPECT_TRUE(is_affected("5.10", ".262-1"));
  EXPECT_TRUE(is_affected("6.1", ".99-1"));
  EXPECT_FALSE(is_affected("6.1", ".180-1"));
  EXPECT_TRUE(is_affected("6.12", ".200"));
  EXPECT_TRUE(is_affected("7.3", ".0-rc5"));
  EXPECT_FALSE(is_affected("7.3", ".10"));
  EXPECT_FALSE(is_affected("7.4", ".0"));
}

TEST(KernelBugs, PatchedKernelsHaveOnlyUnfixedBugs) {
  const fs::path fixes = repository_root() / "kernel-config/fixes";
  for (const char* version : {"6.1", "6.12", "7.3"}) {
    KernelBuild kernel;
    kernel.info["source"] = {{"kind", "tree"}, {"base", version}};
    for (const std::string& line : split_lines(read_file(fixes / "series"))) {
      const std::string name = line.substr(0, line.find(' '));
      const size_t since = line.find("since=");
      if (name.ends_with(".patch") && (fs::exists(fixes / name) || fs::exists(fixes / version / name)) &&
          (since == std::string::npos || is_since(kernel, line.substr(line.find('=', since) + 1))))
        kernel.info["patches"].push_back({{"name", name}});
    }
    const KernelBugs bugs = bugs_of_kernel(kernel, repository_root(), {});
    EXPECT_FALSE(bugs.possible.empty());
    for (const Bug& bug : bugs.possible)
      EXPECT_TRUE(bug.is_unfixed) << bug.id << " on " << version << ": set since or before";
  }
}

TEST(KernelBugs, SeriesStatesTheFixOfEachBugThatItNames) {
  EXPECT_EQ(load_bug(repository_root(), "fs-state-after-recovery", BugReferences::unchecked).fix_number,
            "0046");
  for (const Bug& bug : load_valid_bugs(repository_root())) {
    EXPECT_FALSE(contains(read_file(bug.toml_file), "fixed_by"))
        << bug.id << ": use bug= in " << kFixSeriesFile;
    if (bug.bad_kernel.omitted_fix_numbers.empty()) continue;
    EXPECT_THAT(bug.bad_kernel.omitted_fix_numbers, testing::Contains(bug.fix_number)) << bug.id;
  }
}

TEST(KernelBugs, MistakesInTheRecordAreRefusedWithTheirLine) {
  const auto error_of = [](const std::string& keys) { return input_error_of([&] { bug_from(keys); }); };
  EXPECT_THAT(error_of(kUnfixed + "since = 'v6'"), HasSubstr("bug.toml:8: since = \"v6\": write"));
  EXPECT_THAT(error_of(kUnfixed + "fixed_by = '0001'"), HasSubstr("remove unfixed"));
  EXPECT_THAT(error_of("[bad]\n[affects]\nsince = '6.1'"), HasSubstr("affects has no effect"));
  EXPECT_THAT(error_of(kFixed + "[also]"), HasSubstr("write [[also]]"));
  EXPECT_THAT(error_of(kFixed + "[[also]]\nverdict = 'x'"), HasSubstr("log is missing"));
  EXPECT_THAT(error_of(kFixed + "[[also]]\ncases = ['A.*']"), HasSubstr("has no symptom"));
  EXPECT_THAT(error_of(kFixed + "[[also]]\nlog = ['(']"), HasSubstr("log is not a valid regular"));
  EXPECT_THAT(error_of(kFixed + "[[fuzz]]\nfs = 'ocfs2'"), HasSubstr("symptom = \"...\" is missing"));
}

}  // namespace o2lab::kernel_bugs_test
