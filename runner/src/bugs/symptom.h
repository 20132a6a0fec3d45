// SPDX-License-Identifier: GPL-2.0-or-later
// Matches the patterns of bug.toml, expected.toml and `o2lab bisect` against the findings of a case.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

/// How a bug shows itself in a run; at least one of the two patterns is set.
struct Symptom {
  /// ECMAScript regular expression for a console line of any node; empty: consoles are not searched.
  std::string console;
  /// The same for a line of a finding. The step during which the finding happened can identify a failed check
  /// or wait, but never a kernel report, a death or the finding of an audit.
  std::string verdict;
  /// The codes of the damage that fsck.ocfs2 reports for this bug, such as "INODE_COUNT". If there are none,
  /// a line that matches `verdict` covers all damage of that volume.
  std::vector<std::string> fsck = {};
  bool operator==(const Symptom&) const = default;
};

/// Returns why `pattern` is invalid ("is not a valid regular expression: …"); empty if it is valid.
std::string pattern_error(const std::string& pattern);

/// Returns the line of a failed case that shows the symptom; nullopt if there is none. `run_dir`: run
/// directory with the consoles.
std::optional<std::string> symptom_in(const Symptom& symptom, const CaseResult& result,
                                      const fs::path& run_dir);

/// Returns the findings of a failed case that none of the symptoms covers, and such kernel reports of its
/// retried attempts. A symptom covers the findings that match `verdict`, the kernel reports that match
/// `console`, the damage that `fsck` lists, and the panic and death that such a report led to.
std::vector<Finding> unexplained_findings(const std::vector<Symptom>& symptoms, const CaseResult& result);

}  // namespace o2lab
