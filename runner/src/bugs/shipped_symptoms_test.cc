// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that the records in cases/bugs excuse their own findings, and no similar ones.
#include <gtest/gtest.h>

#include "base/paths.h"
#include "base/pattern.h"
#include "base/temporary_dir.h"
#include "bugs/bug_matches.h"
#include "bugs/toml_entries.h"

namespace o2lab::shipped_symptoms_test {

/// The keys of a sample are described in testdata/symptoms.toml. `from` is replaced by `to` in its texts.
bool is_excused(const toml::table& sample, const std::string& from = "", const std::string& to = "") {
  const auto text_at = [&](const char* key) {
    std::string text = optional_string(sample, key, "sample");
    const size_t at = text.rfind(from);
    return at == std::string::npos ? text : text.replace(at, from.size(), to);
  };
  const std::vector<Bug> bugs{
      load_bug(repository_root(), required_string(sample, "bug", "sample"), BugReferences::unchecked)};
  const std::string name = sample["case"].value_or(bugs.front().case_name);
  CaseResult result;
  result.suite = name.substr(0, name.find('.'));
  result.name = name.substr(name.find('.') + 1);
  result.verdict = Verdict::fail;
  result.dir = ".";
  result.messages = {{.text = text_at("text"),
                      .kind = sample.contains("audit") ? FindingKind::audit : FindingKind::check,
                      .audit = optional_string(sample, "audit", "sample")}};
  const TemporaryDir run(fs::temp_directory_path());
  write_file(run.path() / "node1.console", text_at("console"));
  return unexplained_findings(symptoms_of(match_bugs(bugs, result, run.path())), result).empty();
}

TEST(ShippedSymptoms, ExcuseTheRecordedFindingButNoOtherDamage) {
  const auto samples = read_toml_entries(repository_root() / "runner/testdata/symptoms.toml", "finding");
  ASSERT_FALSE(samples.empty());
  for (const toml::node& node : samples) {
    const toml::table& sample = *node.as_table();
    const std::string bug = required_string(sample, "bug", "sample");
    EXPECT_TRUE(is_excused(sample)) << bug;
    ASSERT_TRUE(sample["other"].is_table()) << bug;
    for (const auto& [from, to] : *sample["other"].as_table())
      EXPECT_FALSE(is_excused(sample, std::string(from.str()), to.value_or(""))) << bug << ": " << from.str();
  }
}

// Any change above such a line would turn a known bug into a new failure.
TEST(ShippedSymptoms, NameNoLineOfASourceFile) {
  const Pattern line_number(R"(line = [0-9]|\.[ch]:[0-9])");
  const std::vector<Bug> bugs = load_valid_bugs(repository_root());
  ASSERT_FALSE(bugs.empty());
  for (const Bug& bug : bugs) {
    std::vector<std::string> patterns{bug.symptom.console_regex, bug.symptom.finding_regex};
    for (const FurtherSymptom& one : bug.further_symptoms) {
      patterns.insert(patterns.end(), {one.symptom.console_regex, one.symptom.finding_regex});
      patterns.insert(patterns.end(), one.log_regexes.begin(), one.log_regexes.end());
    }
    for (const FuzzPredicate& one : bug.fuzz_predicates) patterns.push_back(one.detail);
    for (const std::string& pattern : patterns)
      EXPECT_FALSE(line_number.find_first(pattern)) << bug.id << ": " << pattern;
  }
}

}  // namespace o2lab::shipped_symptoms_test
