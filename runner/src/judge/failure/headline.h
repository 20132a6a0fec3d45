// SPDX-License-Identifier: GPL-2.0-or-later
// The line by which summaries name a failure. The stored text of a finding is not always fit for that, and
// cannot change, because users' patterns match it.
#pragma once

#include <optional>
#include <string>

#include "judge/result.h"

namespace o2lab {

/// The length at which reports cut a headline. It is generous, because the reason often comes last.
inline constexpr size_t kMaxHeadlineBytes = 1000;

/// Returns the message of a GoogleTest assertion as one line, with the case's own explanation first. Returns
/// nothing for any other text.
std::optional<std::string> assertion_as_line(const std::string& text);

/// True for a remark that add_failure_evidence() has added. Its `at` is that of the finding that it explains,
/// and its `seen`, if not empty, is a better headline for that finding. A remark with a file quotes that line
/// of the script.
bool is_evidence(const Finding& message);

/// A wrong death is stored twice: as the failure of the wait that it has aborted, and as the death itself.
/// Returns the latter for the former, and otherwise `finding`.
const Finding& original_of(const CaseResult& result, const Finding& finding);
/// True for the later of those two findings, which reports leave out.
bool repeats_earlier_finding(const CaseResult& result, const Finding& finding);

/// Returns the headline that the evidence in `result` gives to one of its findings.
std::optional<std::string> headline_from_evidence(const CaseResult& result, const Finding& finding);

/// Returns the headline of a finding of `result`, without its label.
std::string headline_of(const CaseResult& result, const Finding& finding);

/// Returns the kernel report that has failed the case, or null. Earlier reports may have been expected.
const CaseKernelReport* failing_report_of(const CaseResult& result);

}  // namespace o2lab
