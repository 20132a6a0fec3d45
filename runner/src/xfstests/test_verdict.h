// SPDX-License-Identifier: GPL-2.0-or-later
// Judges one test by the rules of xfstests' script `check`, and describes a failure for comparisons.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// What a test has left behind.
struct XfstestEvidence {
  std::optional<int> status{};               ///< the exit status of the test
  std::optional<std::string> skip_reason{};  ///< the argument of _notrun
  std::vector<std::string> core_files{};
  std::vector<std::string> mount_errors{};
  bool wants_scratch_check = false;
  bool has_dmesg_warning = false;
  bool is_complete = false;  ///< all checks on the node have run
  std::string output{};
  std::optional<std::string> golden_output{};
  std::string scratch_damage{};  ///< the complaints of fsck
};

/// Parses the lines of xfstests_run_command().
XfstestEvidence parse_xfstest_report(const std::vector<std::string>& lines);

/// Returns one finding for each rule that the test has broken. The test must not have skipped itself.
std::vector<Finding> xfstest_findings(const XfstestEvidence& evidence);

Finding time_limit_finding(Duration limit, const std::string& output);
/// True if the time limit has ended the test, and nothing else was found.
bool only_exceeded_time_limit(const CaseResult& result);

/// Returns the symptoms of a failure, sorted. A symptom is KIND:DIGEST, such as output:5f3a09c1. The digest
/// covers the text of the finding without its numbers. An exit status has its value instead, as in status:1.
std::vector<std::string> xfstest_symptoms(const CaseResult& result);

}  // namespace o2lab
