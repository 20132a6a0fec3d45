// SPDX-License-Identifier: GPL-2.0-or-later
// The outcomes of xfstests in a form that can be stored, and compared with those of a later run.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"
#include "xfstests/xfstests_case.h"

namespace o2lab {

/// The outcome of one run of a test.
struct XfstestOutcome {
  enum class Kind { pass, fail, skip, timeout };
  Kind kind = Kind::pass;
  /// See xfstest_symptoms(). In a baseline, a symptom without digest matches any of its kind.
  std::vector<std::string> symptoms{};
  std::string note{};  ///< the reason for a skip, or a description of the failure
  bool operator==(const XfstestOutcome&) const = default;
};

/// Starts the note of a test that passes only sometimes.
inline constexpr std::string_view kUnstableXfstestNote = "unstable:";

/// Returns nothing if the test has not run to an outcome: after an interrupt or an infrastructure error.
std::optional<XfstestOutcome> outcome_of_xfstest(const CaseResult& result);

using XfstestsBaseline = std::map<XfstestName, XfstestOutcome>;

/// Parses lines with the tab-separated fields CONFIGURATION, TEST, OUTCOME, SYMPTOMS and NOTE. Throws
/// ErrorKind::input with `file` and the line for a mistake.
XfstestsBaseline parse_xfstests_baseline(const std::string& text, const std::string& file);
/// `kernel` describes the kernel, for a comment at the top.
std::string format_xfstests_baseline(const XfstestsBaseline& baseline, const std::string& kernel);

/// True if the test has failed, and the baseline lists a failure with all of its symptoms.
bool is_failure_in_baseline(const XfstestsBaseline& baseline, const XfstestName& name,
                            const XfstestOutcome& outcome);

/// Returns `outcomes`, with the entry of `baseline` for each unstable failure whose test has passed or failed
/// as listed. One run shows only one of its outcomes, so it would be too strict as the next baseline.
XfstestsBaseline with_unstable_entries(XfstestsBaseline outcomes, const XfstestsBaseline& baseline);

enum class XfstestChange {
  none,     ///< the outcome is that of the baseline
  unknown,  ///< the baseline has no verdict to compare with
  fixed,
  broken,   ///< the test fails, and has not failed in this way in the baseline
  not_run,  ///< the test has skipped itself, but has a verdict in the baseline
};
XfstestChange change_from_baseline(const XfstestsBaseline& baseline, const XfstestName& name,
                                   const XfstestOutcome& outcome);
/// True for the changes that a second run has to confirm.
bool is_difference(XfstestChange change);

}  // namespace o2lab
