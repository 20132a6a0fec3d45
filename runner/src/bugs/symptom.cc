// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/symptom.h"

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "console/kernel_report.h"
#include "judge/failure/finding_id.h"
#include "judge/fence_oracle.h"
#include "judge/fencing/silence_audit.h"
#include "judge/older_results.h"

namespace o2lab {

namespace {

std::optional<std::string> first_matching_line(const std::string& text, const std::string& pattern) {
  if (pattern.empty()) return {};
  const Pattern wanted(pattern);
  // Skip long lines: no reported symptom is that long, and std::regex would be slow.
  constexpr size_t kMaxLineLength = 2000;
  for (std::string line : split_lines(text)) {
    if (!line.empty() && line.back() == '\r') line.pop_back();
    if (line.size() <= kMaxLineLength && wanted.find_first(line)) return line;
  }
  return {};
}

/// Returns the line of the finding's text that matches `finding_regex`, or nullopt.
std::optional<std::string> finding_line_matching(const Finding& finding, const std::string& finding_regex) {
  if (auto line = first_matching_line(text_without_step_suffix(finding), finding_regex)) return line;
  const bool is_step_itself = finding.kind == FindingKind::check || finding.kind == FindingKind::timeout ||
                              finding.kind == FindingKind::interval;
  // A finding's text names the step of the case in which the finding occurred. A pattern that matches only
  // this step name would match any kernel report, node death or audit finding in the step, so such a match is
  // rejected.
  const std::string any_finding = fmt::format(
      "node {}: ?{}", finding.nodes.empty() ? 0 : finding.nodes.front(), step_suffix(finding.step));
  if (!is_step_itself && first_matching_line(any_finding, finding_regex)) return {};
  if (auto line = first_matching_line(finding.text, finding_regex)) return line;
  if (first_matching_line(finding.legacy_text, finding_regex)) return finding.text;
  return {};
}

/// `entry` is an element of Symptom::fsck_codes, and `part` has the lines of one problem code.
bool is_listed_damage(const std::string& entry, const Finding& part) {
  const std::string code = entry.substr(0, entry.find(' ')), text = trimmed(entry.substr(code.size()));
  return id_of(part).what == "[" + code + "]" &&
         std::ranges::all_of(split_lines(part.text),
                             [&](const std::string& line) { return contains(line, text); });
}

/// The audit lists all orphans of a volume in one finding, whose first line begins with a heading.
bool explains_further_orphans(const Symptom& symptom, const Finding& finding) {
  const std::string text = text_without_step_suffix(finding);
  const std::string heading = text.substr(0, text.find(kOrphansHeading)) + kOrphansHeading;
  const std::vector<std::string> lines = split_lines(text);
  return std::all_of(std::next(lines.begin()), lines.end(), [&](const std::string& orphan) {
    return !contains(orphan, " has inode ") ||
           first_matching_line(heading + orphan, symptom.finding_regex).has_value();
  });
}

/// Returns whether the symptom explains `part`. split_by_fsck_problem_code() splits an fsck finding into one
/// part per problem code; any other finding is its own only part.
bool symptom_explains_damage(const Symptom& symptom, const Finding& finding, const Finding& part) {
  if (finding.kind == FindingKind::audit && contains(first_line(finding.text), kOrphansHeading) &&
      !explains_further_orphans(symptom, finding))
    return false;
  if (symptom.fsck_codes.empty() || finding.audit != "fsck_clean")
    return finding_line_matching(finding, symptom.finding_regex).has_value();
  return std::ranges::any_of(symptom.fsck_codes,
                             [&](const std::string& entry) { return is_listed_damage(entry, part); });
}

/// A node that spins on a lock of a killed task writes no further heartbeat. The time of that finding is the
/// last heartbeat, which may precede the report by one heartbeat interval and the console's delay. A much
/// later silence may have another cause, or belong to the next boot.
bool is_silence_after_crash(const Finding& finding, const Finding& crash) {
  return finding.kind == FindingKind::audit && !crash.nodes.empty() &&
         finding.seen.starts_with(fmt::format("node{} {}", crash.nodes.front(), kWroteNoHeartbeat)) &&
         finding.at && crash.at && *finding.at >= *crash.at - 3s && *finding.at <= *crash.at + 10s;
}

/// These panics only react to an earlier report, which is judged by itself. Any other panic has its own
/// cause.
bool is_reaction_to_report(const CaseKernelReport& panic) {
  static const Pattern reaction(
      "Fatal exception|Attempted to kill|Aiee, killing|panic_on_|softlockup|Hard LOCKUP|hung_task|RCU Stall|kasan\\.fault|panic forced after error|panic requested");
  return reaction.find_first(panic.title).has_value();
}

/// The margin is for the dumps that a kernel prints between a report and its panic.
bool is_death_after_report(const Finding& death, const Finding& report) {
  return death.kind == FindingKind::death && death.seen == name_of(Cause::panic) && !death.nodes.empty() &&
         !report.nodes.empty() && death.nodes.front() == report.nodes.front() &&
         (!death.at || !report.at || *death.at <= *report.at + 60s);
}

bool is_lost_connection(const Finding& finding, int node) {
  return finding.failure == FailureClass::kernel && finding.kind == FindingKind::check &&
         finding.text.starts_with(fmt::format("node{} is gone", node));
}

}  // namespace

std::string pattern_error(const std::string& pattern) {
  try {
    const Pattern tried(pattern);
    return "";
  } catch (const Error& error) {
    return error.what();
  }
}

std::optional<std::string> find_symptom(const Symptom& symptom, const CaseResult& result,
                                        const fs::path& run_dir) {
  if (result.verdict != Verdict::fail) return {};
  for (const Finding& finding : findings_of(result))
    if (finding.kind != FindingKind::note)
      if (auto line = finding_line_matching(finding, symptom.finding_regex)) return line;
  for (const CaseKernelReport& report : result.kernel_reports)
    if (auto line = first_matching_line(report.text, symptom.console_regex)) return line;
  for (const Artefact& file : result.artefacts)
    if (file.path.ends_with(".console"))
      if (auto line = first_matching_line(read_file_or_empty(run_dir / file.path), symptom.console_regex))
        return line;
  return {};
}

bool node_logs_match(const std::string& pattern, const CaseResult& result, const fs::path& run_dir) {
  std::error_code ignored;
  for (const fs::directory_entry& file : fs::directory_iterator(run_dir / result.folder(), ignored))
    if ((file.path().extension() == ".console" || file.path().extension() == ".locks") &&
        first_matching_line(read_file_or_empty(file.path()), pattern))
      return true;
  return false;
}

std::vector<Finding> unexplained_findings(const std::vector<Symptom>& symptoms, const CaseResult& result) {
  const auto any_symptom = [&](const auto& predicate) { return std::ranges::any_of(symptoms, predicate); };
  std::set<int> nodes_with_symptom;      // nodes with a kernel report that shows a symptom
  std::set<int> nodes_with_killed_task;  // by such a report; the task keeps its spinlocks
  std::vector<Finding> known_reports, known_crashes;
  const auto is_known_report = [&](const Finding& finding, const std::vector<CaseKernelReport>& reports) {
    const int node = finding.nodes.empty() ? 0 : finding.nodes.front();
    bool known = any_symptom(
        [&](const Symptom& one) { return finding_line_matching(finding, one.finding_regex).has_value(); });
    for (const CaseKernelReport& report : reports) {
      if (report.title != finding.seen || report.node != node) continue;
      const auto is = [&](ReportKind kind) { return report.kind == name_of(kind); };
      known = known ||
              (is(ReportKind::panic) && nodes_with_symptom.contains(node) && is_reaction_to_report(report)) ||
              (is(ReportKind::soft_lockup) && contains(report.title, "spin_lock") &&
               nodes_with_killed_task.contains(node)) ||
              any_symptom([&](const Symptom& one) {
                return first_matching_line(report.text, one.console_regex).has_value();
              });
      if (known && (is(ReportKind::bug) || is(ReportKind::oops))) {
        nodes_with_killed_task.insert(node);
        known_crashes.push_back(finding);
      }
      if (is(ReportKind::panic)) nodes_with_killed_task.erase(node);
    }
    if (!known) return false;
    nodes_with_symptom.insert(node);
    known_reports.push_back(finding);
    return true;
  };
  const auto is_death_by_known_panic = [&](const Finding& finding) {
    return std::ranges::any_of(known_reports,
                               [&](const Finding& report) { return is_death_after_report(finding, report); });
  };
  const auto is_silence_by_known_crash = [&](const Finding& finding) {
    return std::ranges::any_of(known_crashes,
                               [&](const Finding& crash) { return is_silence_after_crash(finding, crash); });
  };
  std::vector<Finding> out;
  for (const Finding& finding : findings_of(result)) {
    if (finding.kind == FindingKind::kernel_report) {
      if (!is_known_report(finding, result.kernel_reports)) out.push_back(finding);
    } else if (finding.kind != FindingKind::note && !is_death_by_known_panic(finding) &&
               !is_silence_by_known_crash(finding)) {
      for (const Finding& part : split_by_fsck_problem_code(finding))
        if (!any_symptom([&](const Symptom& one) { return symptom_explains_damage(one, finding, part); }))
          out.push_back(part);
    }
  }
  // With panic_on_oops, the command that triggers a crash loses its connection.
  for (const Finding& death : findings_of(result))
    if (is_death_by_known_panic(death) && std::ranges::count(known_crashes, death.nodes, &Finding::nodes) > 0)
      std::erase_if(out, [&](const Finding& one) { return is_lost_connection(one, death.nodes.front()); });
  nodes_with_symptom.clear();
  nodes_with_killed_task.clear();
  for (const Finding& finding : result.retried_findings)
    if (finding.kind == FindingKind::kernel_report && !is_known_report(finding, result.retried_reports))
      out.push_back(finding);
  return out;
}

}  // namespace o2lab
