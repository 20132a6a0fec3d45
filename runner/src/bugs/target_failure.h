// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the failure that a bisection searches for, and decides whether a failed trial reproduced it.
#pragma once

#include <optional>
#include <vector>

#include "bugs/bug.h"
#include "judge/failure/failure_signature.h"

namespace o2lab {

/// Returns the signature by which a bisection compares a failed run with its target. If the run matches
/// `symptom`, the signature is derived from the symptom alone. Otherwise it is derived from the findings of
/// the run.
FailureSignature bisect_signature(const Symptom& symptom, const CaseResult& result, const fs::path& run_dir);

/// The failure that a bisection searches for.
struct TargetFailure {
  FailureSignature signature;
  /// Findings that also occur on the known-good kernel of the bisection. A trial that has only these findings
  /// counts as not reproducing the target failure.
  std::vector<FindingId> unrelated_findings = {};
  bool operator==(const TargetFailure&) const = default;

  /// Returns whether a failed trial reproduced the target failure. Returns nullopt if the trial failed in
  /// another way, which may have hidden the target failure.
  std::optional<bool> is_reproduced_by(const FailureSignature& seen) const;
};

/// Chooses the failure that a bisection searches for. `bad_end` and `good_end` hold the failures seen on the
/// known-bad and the known-good kernel, oldest first. A non-empty `symptom` is always the target. Otherwise
/// the target is the first finding that occurred NoisyBisect::kMinFailuresBeforeBisecting times in `bad_end`.
/// If no finding has occurred that often, the target is the most frequent one, and the earliest in a tie. A
/// finding that is also in `good_end` is chosen only if there is no other. Returns nullopt if `symptom` and
/// `bad_end` are both empty.
std::optional<TargetFailure> choose_target_failure(const Symptom& symptom,
                                                   const std::vector<FailureSignature>& bad_end,
                                                   const std::vector<FailureSignature>& good_end);

}  // namespace o2lab
