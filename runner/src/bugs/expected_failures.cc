// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/expected_failures.h"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/valid_text.h"
#include "bugs/bug_tables.h"
#include "bugs/toml_entries.h"
#include "judge/excuse.h"
#include "judge/failure/finding_id.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

using Day = ExpectedFailures::Day;

std::string format_day(Day day) {
  return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(day.year()), static_cast<unsigned>(day.month()),
                     static_cast<unsigned>(day.day()));
}

std::vector<std::string> read_fsck_codes(const toml::table& table, const std::string& entry_location) {
  const toml::array* codes = table["fsck"].as_array();
  if (codes == nullptr || !codes->is_homogeneous<std::string>() || !table.contains("verdict"))
    fail(
        ErrorKind::input,
        "{}: fsck must be a list of fsck.ocfs2 problem codes, and the entry must also set verdict: write fsck = [\"CODE\", ...] together with verdict = \"...\"",
        entry_location);
  std::vector<std::string> out;
  for (const toml::node& code : *codes) out.push_back(code.value_or(std::string()));
  return out;
}

Day read_required_date(const toml::table& table, const char* key, const std::string& entry_location) {
  const auto date = table[key].value_exact<toml::date>();
  if (!date) fail(ErrorKind::input, "{}: {} = YYYY-MM-DD is missing (no quotes)", entry_location, key);
  return Day{std::chrono::year(date->year), std::chrono::month(date->month), std::chrono::day(date->day)};
}

std::string bug_title_and_path(const Bug& bug) {
  return fmt::format("{} (cases/bugs/{}/bug.toml)", bug.title, bug.id);
}

/// On a recorded kernel, the pass of a reproducer means that the record or the reproducer is wrong.
void judge_passed_reproducer(const KernelBugs& bugs, CaseResult& result) {
  for (const Bug& bug : bugs.possible) {
    if (!always_reproduces(bug, result)) continue;
    if (!bugs.is_recorded) {
      result.known_bugs[bug.id] = bug_effect::kGone;
    } else if (bug.is_unfixed) {
      record_unused_excuse(result, {Excuse::Kind::known_bug, bug_title_and_path(bug)});
      mark_case_failed(result, "passed, though expected to fail: correct [affects]: " + result.expected);
    }
  }
}

}  // namespace

void mark_case_failed(CaseResult& result, const std::string& text) {
  if (result.verdict == Verdict::pass) {
    result.unexpected_pass = true;
    result.verdict = Verdict::fail;
    result.failure = FailureClass::expectation;
  }
  result.messages.insert(result.messages.begin(), {text, "", 0});
}

ExpectedFailures::Day today() {
  return Day{std::chrono::floor<std::chrono::days>(std::chrono::system_clock::now())};
}

ExpectedFailures::ExpectedFailures(const fs::path& file, const std::vector<std::string>& cases, Day today,
                                   IsVersionAtLeast is_since, PackageVersion package_version)
    : today_(today),
      is_version_at_least_(std::move(is_since)),
      package_version_lookup_(std::move(package_version)) {
  for (const toml::node& node : read_toml_entries(file, "expected")) {
    const toml::table& table = *node.as_table();
    Entry entry;
    entry.place = fmt::format("{}:{}", file.native(), table.source().begin.line);
    reject_other_keys(
        table,
        {"case", "kernel", "since", "before", "package", "verdict", "fsck", "reason", "link", "expires"},
        entry.place);
    entry.pattern = required_string(table, "case", entry.place);
    entry.kernel = optional_string(table, "kernel", entry.place);
    entry.since = optional_string(table, "since", entry.place);
    entry.before = optional_string(table, "before", entry.place);
    entry.package = read_package_condition(table, entry.place);
    entry.symptom.finding_regex = optional_pattern(table, "verdict", entry.place);
    if (table.contains("fsck")) entry.symptom.fsck_codes = read_fsck_codes(table, entry.place);
    entry.reason = required_string(table, "reason", entry.place);
    entry.link = required_string(table, "link", entry.place);
    entry.expires = read_required_date(table, "expires", entry.place);
    // The names of the tests of an external suite are known only after the suite has run, so they cannot be
    // checked here.
    if (!entry.pattern.starts_with("Suite.") &&
        std::none_of(cases.begin(), cases.end(),
                     [&](const std::string& name) { return wildcard_matches(entry.pattern, name); }))
      fail(ErrorKind::input, "{}: no case is named {}: remove the entry", entry.place, entry.pattern);
    entries_.push_back(std::move(entry));
  }
}

std::map<std::string, std::string> ExpectedFailures::kernel_names_by_entry_location() const {
  std::map<std::string, std::string> out;
  for (const Entry& entry : entries_)
    if (!entry.kernel.empty()) out[entry.place] = entry.kernel;
  return out;
}

bool ExpectedFailures::is_installed_package_affected(const Entry& entry) const {
  return package_version_lookup_ &&
         is_affected_package(entry.package, package_version_lookup_(entry.package.name));
}

const ExpectedFailures::Entry* ExpectedFailures::entry_for(const std::string& full_name,
                                                           const std::string& flavour) const {
  const auto at = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& entry) {
    return (wildcard_matches(entry.pattern, full_name) ||
            wildcard_matches(entry.pattern, split_storage_suffix(full_name).case_name)) &&
           (entry.kernel.empty() || kernel_name_matches_(entry.kernel, flavour)) &&
           (entry.since.empty() || is_version_at_least_(flavour, entry.since)) &&
           (entry.before.empty() || !is_version_at_least_(flavour, entry.before)) &&
           (entry.package.name.empty() || is_installed_package_affected(entry));
  });
  return at == entries_.end() ? nullptr : &*at;
}

bool ExpectedFailures::is_expected_failure(CaseResult result, const fs::path& run_dir) const {
  apply_to_result(result, run_dir);
  return result.failed_as_expected();
}

void ExpectedFailures::apply_entry_to_result(const Entry& entry, const std::vector<BugMatch>& bugs,
                                             CaseResult& result) const {
  if (entry.expires < today_) {
    const std::string text = fmt::format("{}: the expected failure expired on {}: {}", entry.place,
                                         format_day(entry.expires), entry.reason_with_link());
    if (expiry_is_error_) return mark_case_failed(result, text);
    result.warnings.push_back({text + "; a newer o2lab may have a fix"});
  }
  const bool passed = result.verdict == Verdict::pass;
  if (!passed && entry.symptom != Symptom()) {
    if (!find_symptom(entry.symptom, result, {}))
      return mark_case_failed(
          result, fmt::format("{}: failed differently: {} (the known failure matches {}: {})", entry.place,
                              to_truncated_line(main_failure_of(result)), entry.symptom.finding_regex,
                              entry.reason_with_link()));
    std::vector<Symptom> symptoms = symptoms_of(bugs);
    symptoms.push_back(entry.symptom);
    if (const std::vector<Finding> others = unexplained_findings(symptoms, result); !others.empty())
      return mark_case_failed(
          result, fmt::format("{}: failed as known, but also by this: {} (known: {})", entry.place,
                              to_truncated_line(others.front().text), entry.reason_with_link()));
  }
  const Excuse excuse{Excuse::Kind::accepted, entry.reason_with_link()};
  if (!passed) return excuse_failure(result, excuse);
  record_unused_excuse(result, excuse);
  mark_case_failed(result, fmt::format("{}: passed, though expected to fail: remove the entry: {}",
                                       entry.place, excuse.text));
}

void ExpectedFailures::apply_to_result(CaseResult& result, const fs::path& run_dir) const {
  if (!result.has_verdict()) return;
  const std::string name = result.full_name();
  const bool passed = result.verdict == Verdict::pass;
  const Entry* entry = entry_for(name, result.flavour);
  const KernelBugs bugs = bugs_of_nodes(result);
  const std::vector<BugMatch> met = match_bugs(bugs.possible, result, run_dir);
  const auto own = std::ranges::find_if(
      met, [&](const BugMatch& one) { return is_case_or_variant_of(name, one.bug->case_name); });
  if ((entry != nullptr || own != met.end()) && is_exempt_ && is_exempt_(result)) {
    if (!passed)
      result.messages.push_back({fmt::format(
          "not excused as a known failure, because you named the case and the kernel is your own: {}",
          entry != nullptr ? entry->reason_with_link() : bug_title_and_path(*own->bug))});
    return;
  }
  // An entry excuses the failure of a storage variant of its case, but does not require that failure.
  if (entry != nullptr && passed && !wildcard_matches(entry->pattern, name)) return;
  if (entry != nullptr) return apply_entry_to_result(*entry, met, result);
  if (passed) return judge_passed_reproducer(bugs, result);
  if (met.empty()) {
    for (const BugMatch& match : match_bugs(bugs.fixed, result, run_dir))
      result.messages.push_back(
          {"not excused as a known bug, because this kernel has its fix: " + bug_title_and_path(*match.bug)});
    return;
  }
  const std::string known = bug_title_and_path(*(own != met.end() ? own : met.begin())->bug);
  CaseResult judged = result;
  // An attempt that was retried for a race had no report but that of the race.
  if (std::ranges::any_of(result.known_bugs,
                          [](const auto& one) { return one.second == bug_effect::kRetried; }))
    judged.retried_findings.clear();
  if (const std::vector<Finding> others = unexplained_findings(symptoms_of(met), judged); !others.empty())
    return mark_case_failed(result, fmt::format("failed as known, but also by this: {} (known: {})",
                                                to_truncated_line(others.front().text), known));
  Excuse excuse{Excuse::Kind::known_bug, known};
  for (const BugMatch& match : met) excuse.bugs.push_back(match.bug->id);
  excuse_failure(result, excuse);
}

std::string ExpectedFailures::known_race_in(const CaseResult& result, const fs::path& run_dir) const {
  if (!bug_lookup_ || result.verdict != Verdict::fail || is_expected_failure(result, run_dir)) return "";
  const KernelBugs bugs = bugs_of_nodes(result);
  const Bug* bug = match_known_race(bugs.possible, result, run_dir);
  return bug != nullptr ? bug->id : "";
}

KernelBugs ExpectedFailures::bugs_of_nodes(const CaseResult& result) const {
  if (!bug_lookup_) return {};
  KernelBugs out = bug_lookup_(result.flavour);
  // Only the run's own kernel decides whether a pass is an error.
  if (result.verdict == Verdict::pass) return out;
  for (const auto& [node, flavour] : result.kernels)
    for (Bug& bug : bug_lookup_(flavour).possible)
      if (std::ranges::count(out.possible, bug.id, &Bug::id) == 0) out.possible.push_back(std::move(bug));
  return out;
}

}  // namespace o2lab
