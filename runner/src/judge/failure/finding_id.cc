// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure/finding_id.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/fd.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "judge/dlm/dlm_wait_audit.h"
#include "judge/failure/headline.h"
#include "judge/older_results.h"
#include "judge/volume/gfs2_check.h"

namespace o2lab {

namespace {

/// Lines are cut to this length before std::regex sees them, because std::regex needs memory for each
/// character and is slow on a much longer line.
constexpr size_t kMaxRegexInputBytes = 2000;

/// Replaces the values that differ between runs by placeholders: everything that mask_numbers() replaces, and
/// also UUIDs, checksums, names from mktemp(1) and pjdfstest, and time units.
std::string mask_run_specific_values(const std::string& line) {
  static const Pattern names(
      R"(\b(?=[a-fA-F]*[0-9])[0-9a-fA-F]{8,}\b|\btmp\.[A-Za-z0-9]{6,}\b|_[0-9a-f]{32}\b)");
  static const Pattern times(R"(# (?:s|ms|us)\b)");
  return times.replace_all(names.replace_all(mask_numbers(line.substr(0, kMaxRegexInputBytes)), "#"), "# s");
}

/// Returns the distinct lines of `text`, sorted, with every number replaced by a placeholder.
std::string mask_numbers_in_all_lines(const std::string& text) {
  static const Pattern numbers(R"(\b(node ?)?[0-9]+\b)");
  std::set<std::string> lines;
  for (const std::string& line : split_lines(text))
    lines.insert(numbers.replace_all(mask_run_specific_values(line), "#"));
  return fmt::format("{}", fmt::join(lines, "\n"));
}

/// The code by which fsck.ocfs2 names a kind of damage, such as "[DUP_CLUSTERS_CLONE]".
std::optional<Pattern::Match> find_fsck_problem_code(const std::string& text) {
  static const Pattern code(R"(\[[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\])");
  return code.find_first(text.substr(0, kMaxRegexInputBytes));
}

bool is_fsck_finding(const Finding& finding) {
  return finding.kind == FindingKind::audit && finding.audit == "fsck_clean";
}

void append_failures(const std::vector<Finding>& findings, std::vector<Finding>& out) {
  for (const Finding& finding : findings)
    if (finding.kind != FindingKind::note && finding.kind != FindingKind::lab &&
        finding.kind != FindingKind::setup)
      for (Finding& part : split_by_fsck_problem_code(finding)) out.push_back(std::move(part));
}

}  // namespace

FindingKind default_finding_kind(FailureClass failure) {
  if (failure == FailureClass::timeout) return FindingKind::timeout;
  return failure == FailureClass::infra ? FindingKind::lab : FindingKind::check;
}

std::string mask_numbers(const std::string& text) {
  static const Pattern numbers(
      R"(0x[0-9a-f]+|\b[0-9a-f]{12,}\b|\b[0-9]+\.[0-9]+|\b[0-9]+(?= (?:s|ms|us)\b)|\b[0-9]{3,}\b)");
  std::string line = text.substr(0, text.find('\n'));
  line = line.substr(0, line.find("; last seen"));
  return numbers.replace_all(line, "#");
}

FindingId id_of(const Finding& finding) {
  const std::string text = text_without_step_suffix(finding);
  const std::string& seen = finding.seen.empty() ? text : finding.seen;
  if (finding.kind == FindingKind::kernel_report) return {finding.kind, "", mask_numbers_in_all_lines(seen)};
  // The other lines quote packets, which differ between runs.
  if (finding.audit == kDlmTrafficAuditName || finding.audit == kDlmWaitAuditName)
    return {finding.kind, finding.audit, mask_numbers_in_all_lines(seen.substr(0, seen.find('\n')))};
  if (finding.kind == FindingKind::audit) {
    const std::optional<Pattern::Match> code =
        is_fsck_finding(finding) ? find_fsck_problem_code(seen) : std::nullopt;
    // The findings that earlier releases have stored lack that summary.
    const std::string lines = seen.substr(0, seen.find(kDamageOfOneNamelessInode));
    return {finding.kind, finding.audit, code ? code->groups.front() : mask_numbers_in_all_lines(lines)};
  }
  // The text after the colon is dropped, because it quotes the console line that led to the node's death.
  if (finding.kind == FindingKind::death)
    return {finding.kind, "", mask_run_specific_values(text.substr(0, text.find(": ")))};
  static const Pattern node(R"(\bnode ?[0-9]+\b)");
  if (finding.file.empty())
    return {finding.kind, "", node.replace_all(mask_run_specific_values(text), "node#")};
  // Only the file name is used, because the copy of a script in a reproducer bundle is in another directory.
  const std::string place = fmt::format("{}:{}", fs::path(finding.file).filename().native(), finding.line);
  // All numbers are masked in the message of a failed EXPECT_…, because its compared values are mostly
  // counters and times that vary between runs.
  return {finding.kind, place,
          finding.seen.empty() ? mask_numbers_in_all_lines(text) : mask_run_specific_values(seen)};
}

bool is_fsck_code(const FindingId& id) {
  return id.kind == FindingKind::audit && find_fsck_problem_code(id.what).has_value();
}

std::vector<Finding> split_by_fsck_problem_code(const Finding& finding) {
  const std::string text = text_without_step_suffix(finding);
  const std::optional<Pattern::Match> first =
      is_fsck_finding(finding) ? find_fsck_problem_code(text) : std::nullopt;
  if (!first) return {finding};
  std::vector<Finding> out;
  std::map<std::string, size_t> index_of_code;
  for (const std::string& line : split_lines(text.substr(first->before.size()))) {
    const std::optional<Pattern::Match> code = find_fsck_problem_code(line);
    if (!code) continue;  // the line "and N more"
    const auto [index, is_new] = index_of_code.try_emplace(code->groups.front(), out.size());
    if (is_new) {
      Finding& part = out.emplace_back(finding);
      part.text = first->before + line;
      part.seen = line;
    } else {
      out[index->second].text += "\n" + line;
    }
  }
  return out;
}

std::vector<Finding> failures_of(const CaseResult& result) {
  std::vector<Finding> out;
  if (result.counts_as_failure()) append_failures(findings_of(result), out);
  return out;
}

std::vector<Finding> findings_of_discarded_attempts(const CaseResult& result) {
  std::vector<Finding> out;
  append_failures(result.retried_findings, out);
  if (result.verdict == Verdict::error) append_failures(result.messages, out);
  return out;
}

std::optional<CaseResult> result_of_retried_attempts(const CaseResult& result) {
  CaseResult out;
  out.verdict = Verdict::fail;
  out.failure = FailureClass::expectation;
  append_failures(result.retried_findings, out.messages);
  out.kernel_reports = result.retried_reports;
  return out.messages.empty() ? std::nullopt : std::optional(out);
}

int severity_of(FindingKind kind) {
  switch (kind) {
    case FindingKind::kernel_report:
      return 4;
    case FindingKind::audit:
      return 3;
    case FindingKind::death:
      return 2;
    case FindingKind::timeout:
      return 0;
    default:
      return 1;
  }
}

std::string text_without_step_suffix(const Finding& finding) {
  const std::string suffix = step_suffix(finding.step);
  return finding.text.ends_with(suffix) ? finding.text.substr(0, finding.text.size() - suffix.size())
                                        : finding.text;
}

std::string summary_of(const Finding& finding) {
  const bool has_title = finding.kind == FindingKind::kernel_report && !finding.seen.empty();
  const std::string text = has_title ? finding.seen : text_without_step_suffix(finding);
  return to_truncated_line(assertion_as_line(text).value_or(text), 400);
}

std::string main_failure_of(const CaseResult& result) {
  const std::vector<Finding> failures = failures_of(result);
  if (failures.empty()) return result.reason();
  const Finding& main =
      *std::ranges::max_element(failures, {}, [](const Finding& one) { return severity_of(one.kind); });
  return headline_from_evidence(result, main).value_or(summary_of(main));
}

void to_json(nlohmann::json& out, const FindingId& id) {
  out = {{"kind", name_of(id.kind)}, {"place", id.place}, {"what", id.what}};
}

void from_json(const nlohmann::json& in, FindingId& id) {
  id = {finding_kind_named(in.at("kind")), in.at("place"), in.at("what")};
}

}  // namespace o2lab
