// SPDX-License-Identifier: GPL-2.0-or-later
// Matches the symptoms of all known bugs against the stored findings of the planted defects.
#include <gmock/gmock.h>

#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "bugs/bug_matches.h"

namespace o2lab::planted_findings_test {

/// Throws if a defect has no stored findings.
std::map<std::string, CaseResult> results_of_planted_defects() {
  const fs::path runner = repository_root() / "runner";
  const std::string table =
      run_program({runner / "tests/nodes/planted_test.sh", "--cases"}, Deadline::in_host_time(60s)).out;
  std::map<std::string, CaseResult> results;
  for (const std::string& line : split_lines(table)) {
    const std::string defect = split_words(line).at(0);
    nlohmann::json result = CaseResult();
    result.update(nlohmann::json::parse(read_file(runner / "testdata/planted" / (defect + ".json"))));
    results[defect] = result;
  }
  return results;
}

/// Returns the bugs whose symptoms together explain all findings, on a kernel that has every bug.
std::set<std::string> bugs_that_hide(const CaseResult& result, std::vector<Bug> bugs) {
  // The logs of the nodes are not stored, so they count as matching.
  for (Bug& bug : bugs)
    for (FurtherSymptom& further : bug.further_symptoms) {
      further.log_regexes.clear();
      if (further.case_patterns.empty()) further.case_patterns = {"*"};
    }
  std::set<std::string> ids;
  std::vector<Symptom> symptoms;
  for (const BugMatch& match : match_bugs(bugs, result, {})) {
    ids.insert(match.bug->id);
    symptoms.push_back(match.symptom);
  }
  return unexplained_findings(symptoms, result).empty() ? ids : std::set<std::string>();
}

TEST(PlantedFindings, NoSymptomExplainsADefectEvenInItsOwnReproducer) {
  std::vector<Bug> bugs = load_valid_bugs(repository_root());
  // The other records describe bugs that no run excuses.
  std::erase_if(bugs, [](const Bug& bug) { return !bug.is_unfixed && bug.fix_number.empty(); });
  // These have the same finding. The first bug is excused only in its reproducer, the second only with its
  // log line.
  std::map<std::string, std::set<std::string>> same_finding{{"o2net-split-header", {"fenced-while-leaving"}},
                                                            {"orphans-kept", {"deleted-file-keeps-space"}}};
  for (Bug& bug : bugs) bug.other_affected_case_patterns = {"*"};
  const std::map<std::string, CaseResult> results = results_of_planted_defects();
  ASSERT_GT(results.size(), 50U);
  for (const auto& [defect, result] : results) {
    EXPECT_EQ(bugs_that_hide(result, bugs), same_finding[defect]) << defect << ": " << result.reason();
  }
}

}  // namespace o2lab::planted_findings_test
