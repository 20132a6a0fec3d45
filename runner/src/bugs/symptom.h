// SPDX-License-Identifier: GPL-2.0-or-later
// Matches the patterns of bug.toml, expected.toml and `o2lab bisect` against the findings of a case.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

/// The patterns by which a bug is recognised in a run. At least one of the two regular expressions is set.
struct Symptom {
  /// ECMAScript regular expression for a console line of any node; empty: consoles are not searched.
  std::string console_regex;
  /// ECMAScript regular expression for a line in the text of a finding (the key `verdict` in TOML). For a
  /// failed check or a timeout, a match of only the name of the case's step is enough. For a kernel report, a
  /// node death or an audit finding, the expression must match more than the step name.
  std::string finding_regex;
  /// The problem codes of fsck.ocfs2 for this bug: "CODE", or "CODE TEXT" if each line of the code must have
  /// TEXT. If the list is empty, an fsck finding that matches `finding_regex` is explained completely.
  std::vector<std::string> fsck_codes = {};
  bool operator==(const Symptom&) const = default;
};

/// Returns an error message if `pattern` is not a valid regular expression, otherwise an empty string.
std::string pattern_error(const std::string& pattern);

/// Returns the line of a failed case that matches the symptom, or nullopt. The console logs are read from
/// `run_dir`.
std::optional<std::string> find_symptom(const Symptom& symptom, const CaseResult& result,
                                        const fs::path& run_dir);

/// Returns whether a line of a node's console, or of its saved lock state and task stacks, matches `pattern`.
bool node_logs_match(const std::string& pattern, const CaseResult& result, const fs::path& run_dir);

/// Returns the findings of a failed case that none of the symptoms explains, including kernel reports from
/// retried attempts. A symptom explains findings that match Symptom::finding_regex, kernel reports that match
/// Symptom::console_regex, file system damage listed in Symptom::fsck_codes, and the panic and node death
/// that follow a matching kernel report. After a matching BUG or Oops, it explains a lockup on a spinlock
/// and the end of that node's heartbeat too.
std::vector<Finding> unexplained_findings(const std::vector<Symptom>& symptoms, const CaseResult& result);

}  // namespace o2lab
