// SPDX-License-Identifier: GPL-2.0-or-later
// Checks compatibility with the files recorded from earlier releases. These checks would need running nodes
// if done through the command line. tests/scripts/promises_test.sh has the other compatibility checks.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <toml++/toml.h>

#include <set>

#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "bugs/bug.h"
#include "bugs/expected_failures.h"
#include "campaign/fuzz_state.h"
#include "commands/try/patch_answer.h"
#include "report/formats/json.h"

namespace o2lab {
namespace released_files_test {

class ReleasedFiles : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    const std::string archive = fmt::format("{}/releases/{}.tar.xz", O2LAB_TESTDATA, GetParam());
    const ProgramResult tar =
        run_program({"tar", "-xf", archive, "-C", dir_.path()}, Deadline::in_host_time(60s));
    ASSERT_TRUE(tar.status.ok()) << tar.out;
  }
  nlohmann::json json_in(const char* file) const {
    return nlohmann::json::parse(read_file(dir_.path() / file));
  }

  const TemporaryDir dir_{testing::TempDir()};
};
INSTANTIATE_TEST_SUITE_P(Release, ReleasedFiles, testing::Values("be58cc3", "520bbca", "6e9c787", "c748819"));

TEST_P(ReleasedFiles, PatternsStillMatchTheRecordedFailures) {
  std::vector<std::string> names;
  for (const nlohmann::json& one : json_in("printed/list.json")) names.push_back(one.at("name"));
  const RunResult run = read_results(dir_.path() / "runs/known");
  const std::chrono::year_month_day long_ago = std::chrono::year(2000) / 1 / 1;
  const ExpectedFailures listed(
      dir_.path() / "cases/expected.toml", names, long_ago,
      [](const std::string&, const std::string& version) { return version <= "6.12"; },
      [](const std::string&) { return "1.8.7-1"; });
  int by_entry = 0, by_bug = 0;
  for (CaseResult failure : run.cases) {
    SCOPED_TRACE(failure.full_name());
    if (failure.verdict == Verdict::skip) continue;
    ASSERT_TRUE(failure.failed_as_expected());
    // The reason ends in "(cases/bugs/ID/bug.toml)".
    const std::string reason = std::exchange(failure.expected, {});
    const size_t link = reason.rfind('(') + 1;
    const toml::table bug =
        toml::parse(read_file(dir_.path() / reason.substr(link, reason.size() - link - 1)));
    Symptom symptom{bug["symptom"]["console"].value_or(""), bug["symptom"]["verdict"].value_or("")};
    if (const toml::array* codes = bug["symptom"]["fsck"].as_array())
      for (const toml::node& code : *codes) symptom.fsck_codes.emplace_back(code.value_or(""));
    EXPECT_TRUE(find_symptom(symptom, failure, dir_.path()));
    if (!reason.starts_with(bug["title"].value_or(""))) {
      EXPECT_TRUE(listed.is_expected_failure(failure));
      ++by_entry;
      continue;
    }
    for (const Finding& finding : unexplained_findings({symptom}, failure))
      ADD_FAILURE() << "not covered: " << finding.text;
    ++by_bug;
  }
  EXPECT_EQ(by_entry > 0, toml::parse(read_file(dir_.path() / "cases/expected.toml")).contains("expected"));
  EXPECT_GT(by_bug, 0);
}

/// Adds the path of each key, such as "/lines/0/file", to `out`. Every array element is given the index 0.
void add_keys(const nlohmann::json& value, const std::string& path, std::set<std::string>& out) {
  if (value.is_array())
    for (const nlohmann::json& one : value) add_keys(one, path + "/0", out);
  if (!value.is_object()) return;
  for (const auto& [key, one] : value.items()) {
    const std::string below = fmt::format("{}/{}", path, key);
    out.insert(below);
    add_keys(one, below, out);
  }
}

TEST_P(ReleasedFiles, TryJsonKeepsItsKeys) {
  PatchTestResult answer;
  answer.findings.differences.emplace_back().example_failed_run.messages.push_back({"failed"});
  answer.findings.single_kernel_findings.emplace_back().kernel_side = kWithPatch;
  answer.changed_line_coverage.emplace_back();
  const nlohmann::json recorded = json_in("runs/try/try.json");
  std::set<std::string> old_keys, new_keys;
  add_keys(recorded, "", old_keys);
  add_keys(json_in("printed/try.json"), "", old_keys);
  add_keys(patch_result_json(answer), "", new_keys);
  ASSERT_TRUE(old_keys.contains("/differences/0/with/failed"));
  for (const std::string& key : old_keys) EXPECT_TRUE(new_keys.contains(key)) << key;
}

class ReleasedFuzzRun : public ReleasedFiles {};
INSTANTIATE_TEST_SUITE_P(Release, ReleasedFuzzRun, testing::Values("520bbca"));

TEST_P(ReleasedFuzzRun, StateKeepsItsValues) {
  const FuzzState state = FuzzState::load(dir_.path() / "runs/fuzz");
  EXPECT_EQ(state.bugs.size(), 1U);
  state.save(dir_.path());
  for (const nlohmann::json& change :
       nlohmann::json::diff(json_in("runs/fuzz/fuzz.json"), json_in("fuzz.json")))
    EXPECT_EQ(change.at("op"), "add") << change;
}

TEST_P(ReleasedFuzzRun, ListOfKnownBugsIsRead) {
  EXPECT_EQ(load_known_fuzz_bugs(dir_.path() / "cases/fuzz-known.toml").size(), 24U);
}

}  // namespace released_files_test
}  // namespace o2lab
