// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the failure that a bisection looks for, and says what a failed trial means for the search.
#pragma once

#include <optional>
#include <vector>

#include "bugs/bug.h"
#include "judge/failure_signature.h"

namespace o2lab {

/// Signature that a bisection uses for a failed run: that of `symptom` if the run shows it, otherwise the
/// run's own.
FailureSignature signature_by(const Symptom& symptom, const CaseResult& result, const fs::path& run_dir);

struct SoughtFailure {
  FailureSignature signature;
  /// Findings that the good end has too, and that do not keep the sought one from being seen.
  std::vector<FindingId> background = {};
  bool operator==(const SoughtFailure&) const = default;

  /// Whether a failed trial shows the sought failure. Empty if it failed in another way, which may have
  /// hidden that failure.
  std::optional<bool> is_in(const FailureSignature& seen) const;
};

/// With a symptom, returns that one. Otherwise the first finding that the bad end showed
/// NoisyBisect::failures_before_search times; until then the most frequent one, or the first. A finding that
/// the good end has too is chosen only if the bad end has no other. The failures of both ends come oldest
/// first. Empty if the bad end has none.
std::optional<SoughtFailure> sought_failure(const Symptom& symptom,
                                            const std::vector<FailureSignature>& bad_end,
                                            const std::vector<FailureSignature>& good_end);

}  // namespace o2lab
