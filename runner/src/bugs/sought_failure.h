// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the failure that a bisection searches for, and decides whether a failed trial reproduced it.
#pragma once

#include <optional>
#include <vector>

#include "bugs/bug.h"
#include "judge/failure_signature.h"

namespace o2lab {

/// Returns the signature that a bisection uses for a failed run: the signature of `symptom` if the run
/// reproduced the symptom, otherwise the run's own.
FailureSignature signature_by(const Symptom& symptom, const CaseResult& result, const fs::path& run_dir);

/// The failure that a bisection searches for.
struct SoughtFailure {
  FailureSignature signature;
  /// Findings that also occur at the good end of the bisection and that do not hide the target failure.
  std::vector<FindingId> background = {};
  bool operator==(const SoughtFailure&) const = default;

  /// Returns whether a failed trial reproduced the target failure. Returns nullopt if the trial failed in
  /// another way, which may have hidden the target failure.
  std::optional<bool> is_in(const FailureSignature& seen) const;
};

/// Chooses the target failure. A non-empty `symptom` is always the target. Otherwise the target is the first
/// finding that occurred NoisyBisect::failures_before_search times at the bad end. Until a finding has
/// occurred that often, the most frequent one is chosen, and the earliest in a tie. A finding that also
/// occurs at the good end is chosen only if the bad end has no other. Both lists are ordered oldest first.
/// Returns nullopt if there is no symptom and `bad_end` is empty.
std::optional<SoughtFailure> sought_failure(const Symptom& symptom,
                                            const std::vector<FailureSignature>& bad_end,
                                            const std::vector<FailureSignature>& good_end);

}  // namespace o2lab
