// SPDX-License-Identifier: GPL-2.0-or-later
// The rule by which all commands decide whether two runs found the same problem.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// Precedes the lines of the orphans in a finding of the audit deleted_files_gone.
inline constexpr const char* kOrphansHeading = "deleted files keep their space: ";

/// Identifies a finding across runs. Times, addresses, the step during which it happened and (except for
/// a death) the node are not part of it.
struct FindingId {
  FindingKind kind = FindingKind::check;
  std::string place;  ///< source location or name of the audit; empty if there is neither
  std::string what;   ///< what was seen, with the values that vary between runs masked
  auto operator<=>(const FindingId&) const = default;  // NOLINT(modernize-use-nullptr): a false positive
};

FindingId id_of(const Finding& finding);

/// True if `what` is the code by which fsck.ocfs2 names a kind of damage, such as "[INODE_COUNT]".
bool is_fsck_code(const FindingId& id);

/// Returns the findings that failed the case, without remarks and infrastructure errors. A finding of
/// fsck.ocfs2 is split into one finding for each kind of damage.
std::vector<Finding> failures_of(const CaseResult& result);

/// Splits a finding of fsck.ocfs2 into one for each kind of damage. Any other finding is returned alone.
std::vector<Finding> split_by_fsck_problem_code(const Finding& finding);

/// Returns the findings of attempts that gave no verdict: the retried attempts, and the last attempt if it
/// ended in an infrastructure error.
std::vector<Finding> findings_of_discarded_attempts(const CaseResult& result);

/// Returns a failed CaseResult with the findings of the earlier attempts that were retried, or nullopt if
/// these attempts had no findings.
std::optional<CaseResult> result_of_retried_attempts(const CaseResult& result);

/// Ranks findings by how strongly they indicate a kernel bug: a kernel report ranks highest, a timeout
/// lowest.
int severity_of(FindingKind kind);

/// Returns the text of the finding without its suffix " (while: STEP)".
std::string text_without_step_suffix(const Finding& finding);

/// Returns a one-line summary of a finding: the title of a kernel report, or else the finding's text without
/// the suffix " (while: STEP)".
std::string summary_of(const Finding& finding);

/// The summary of the most severe finding that failed the case, or CaseResult::reason() if there is none.
std::string main_failure_of(const CaseResult& result);

/// Returns the first line of `text` with times, addresses and large numbers replaced by "#". The suffix ";
/// last seen…" of a timeout message is removed. Small numbers such as node numbers are kept.
std::string mask_numbers(const std::string& text);

void to_json(nlohmann::json& out, const FindingId& id);
void from_json(const nlohmann::json& in, FindingId& id);

/// Returns the kind of a finding that has only a text.
FindingKind default_finding_kind(FailureClass failure);

}  // namespace o2lab
