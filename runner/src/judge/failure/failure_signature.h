// SPDX-License-Identifier: GPL-2.0-or-later
// Signatures that recognise the same failure or the same kernel report in different runs.
#pragma once

#include <string>
#include <vector>

#include "judge/failure/finding_id.h"

namespace o2lab {

/// Identifies a failure, so that reproducer bundles and bisections can recognise the same failure in other
/// runs. A source location is comparable only while the source of the case is unchanged.
struct FailureSignature {
  std::string failure;  ///< the failure class, spelled as by name_of(FailureClass)
  /// The source location of the first failure message, or its first line with varying numbers replaced by
  /// "#". It is empty if there is no message.
  std::string text;
  std::string report;  ///< title of the kernel report that failed the case; otherwise empty
  /// All findings of the failure. The first is the main finding, which is a kernel report if there is one.
  /// The list is empty in files that earlier releases wrote.
  std::vector<FindingId> findings = {};
  bool operator==(const FailureSignature&) const = default;
};

FailureSignature signature_of(const CaseResult& result);

/// Returns true if the failure `seen` includes the main finding of the failure `sought`. A main finding with
/// an empty FindingId::what matches every finding at its source location. Signatures without findings are
/// compared by failure class, and by kernel report or text.
bool matches_failure_signature(const FailureSignature& seen, const FailureSignature& sought);

/// Returns a copy of the signature that matches a failed check by its source location alone.
FailureSignature match_by_source_location_only(FailureSignature signature);

/// Returns the signature as text, such as "KERNEL: WARNING in o2net_process_message".
std::string signature_text(const FailureSignature& signature);

void to_json(nlohmann::json& out, const FailureSignature& signature);
void from_json(const nlohmann::json& in, FailureSignature& signature);

/// Identifies a kernel report, to recognise it in other cases, runs and on other nodes: its title without
/// numbers, and the first meaningful functions of its stack trace.
struct ReportFingerprint {
  static constexpr size_t max_frames = 3;

  std::string title;
  /// function names of the stack trace, innermost first; empty if there is no trace
  std::vector<std::string> frames;
  bool operator==(const ReportFingerprint&) const = default;
  /// Returns the frames as text, such as "o2net_rx < o2net_work < process_one_work".
  std::string trace() const;
};

ReportFingerprint fingerprint_of(const CaseKernelReport& report);

/// True if the titles are equal and one stack trace starts with the other: a dying node may print only part
/// of its trace.
bool is_same_report(const ReportFingerprint& one, const ReportFingerprint& other);

/// Returns the syzbot_title() of the kernel report that failed the case, or an empty string if there is none.
std::string syzbot_title_of(const CaseResult& result);

}  // namespace o2lab
