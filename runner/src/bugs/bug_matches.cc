// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/bug_matches.h"

#include <algorithm>

#include "base/text/pattern.h"
#include "caseapi/case_spec.h"
#include "caseapi/shipped_cases.h"
#include "console/kernel_report.h"
#include "storage/storage.h"
#include "suite/test_result.h"

namespace o2lab {

namespace {

/// Reproducers and the user's own cases may be written to show exactly the bug in question.
bool is_in_subject_folder(const std::string& full_name) {
  const RegisteredCase* one = find_case(full_name);
  // The name of a sweep's point follows that of its scenario.
  if (one == nullptr) one = find_case(full_name.substr(0, full_name.find('/')));
  if (one == nullptr) return false;
  const fs::path file = one->spec.file;
  return file.extension() == ".cc" && file.parent_path().parent_path().filename() == "cases";
}

/// The tests of suites and the trials of sweeps have no recorded time, but the user has not written them.
bool is_case_of_user(const std::string& full_name) {
  const RegisteredCase* one = find_case(full_name);
  if (one == nullptr || one->spec.file.empty()) return false;
  const std::string& suite = one->spec.suite;
  return !is_shipped_case(one->spec) && suite != kXfstestsSuite && suite != kExternalSuiteName &&
         suite != "Sweep";
}

bool further_symptom_applies(const FurtherSymptom& further, const CaseResult& result,
                             const fs::path& run_dir) {
  const std::string name = result.full_name();
  const auto matches = [&](const std::string& pattern) {
    if (further.retry && pattern == "*") return !is_case_of_user(name);
    return wildcard_matches(pattern, name) || wildcard_matches(pattern, name.substr(0, name.find('/')));
  };
  return (further.case_patterns.empty() ? is_in_subject_folder(name)
                                        : std::ranges::any_of(further.case_patterns, matches)) &&
         std::ranges::all_of(further.log_regexes, [&](const std::string& pattern) {
           const bool is_negated = pattern.starts_with('!');
           return node_logs_match(pattern.substr(is_negated ? 1 : 0), result, run_dir) != is_negated;
         });
}

/// A stuck or crashed node makes other tasks hang, and waits time out. The volume cannot be audited through
/// it.
bool may_follow_from_race(const Finding& finding, const CaseResult& result) {
  if (finding.kind == FindingKind::audit)
    return !finding.of_data &&
           (finding.audit == "membership_views_agree" || finding.audit == "same_content_on_every_node" ||
            finding.audit == "acknowledged_writes_present");
  if (finding.kind != FindingKind::kernel_report) return finding.kind == FindingKind::timeout;
  return std::ranges::any_of(result.kernel_reports, [&](const CaseKernelReport& report) {
    return report.title == finding.seen && report.kind == name_of(ReportKind::hung_task);
  });
}

}  // namespace

std::vector<BugMatch> match_bugs(const std::vector<Bug>& bugs, const CaseResult& result,
                                 const fs::path& run_dir) {
  std::vector<BugMatch> out;
  for (const Bug& bug : bugs) {
    if (bug.affects_case(result.full_name()) && find_symptom(bug.symptom, result, {}))
      out.push_back({&bug, bug.symptom});
    for (const FurtherSymptom& further : bug.further_symptoms)
      if (!further.retry && find_symptom(further.symptom, result, {}) &&
          further_symptom_applies(further, result, run_dir))
        out.push_back({&bug, further.symptom});
  }
  return out;
}

std::vector<Symptom> symptoms_of(const std::vector<BugMatch>& matches) {
  std::vector<Symptom> out;
  for (const BugMatch& match : matches) out.push_back(match.symptom);
  return out;
}

const Bug* match_known_race(const std::vector<Bug>& bugs, const CaseResult& result, const fs::path& run_dir) {
  if (result.verdict != Verdict::fail) return nullptr;
  CaseResult attempt = result;
  attempt.retried_findings.clear();
  for (const Bug& bug : bugs)
    for (const FurtherSymptom& race : bug.further_symptoms)
      if (race.retry && find_symptom(race.symptom, result, {}) && !bug.affects_case(result.full_name()) &&
          further_symptom_applies(race, result, run_dir) &&
          std::ranges::all_of(unexplained_findings({race.symptom}, attempt),
                              [&](const Finding& one) { return may_follow_from_race(one, attempt); }))
        return &bug;
  return nullptr;
}

bool always_reproduces(const Bug& bug, const CaseResult& result) {
  // A reproducer with patches of its own needs them to widen a race, and other storage may hide a bug.
  const std::string name = result.full_name();
  if (bug.reproduction_rate < 1 || !bug.bad_kernel.patches.empty() ||
      !split_storage_suffix(name).storage.empty())
    return false;
  if (!bug.is_unfixed) return name == bug.case_name;
  // A pattern with wildcards names cases that may fail, not those that must.
  return is_case_or_variant_of(name, bug.case_name) ||
         std::ranges::count(bug.other_affected_case_patterns, name) > 0 ||
         std::ranges::any_of(bug.further_symptoms, [&](const FurtherSymptom& further) {
           return !further.retry && std::ranges::count(further.case_patterns, name) > 0;
         });
}

}  // namespace o2lab
