// SPDX-License-Identifier: GPL-2.0-or-later
// A race may need KVM, or KVM with skipped time, and a defect may need one shape of the cluster. A run with
// another accelerator, clock or shape therefore shows neither that its finding is fixed, nor that it is
// flaky.
#pragma once

#include <optional>

#include "stats/new_findings.h"

namespace o2lab {

struct UnrepeatedFailure {
  const StoredCase* result = nullptr;
  StoredFinding finding = {};
};

struct FollowedFindings {
  /// The passes that have followed a failure without testing it.
  std::set<const StoredCase*> inconclusive_passes;
  /// A finding of the last 30 days that no result of `latest` has tested; one under KVM if there are several.
  std::optional<UnrepeatedFailure> unrepeated;
};

/// Follows each finding of one case until the case passes with an accelerator and a clock that have shown it.
FollowedFindings follow_findings(const CaseResults& earlier, const CaseResults& latest);

/// Removes the passes after the first result with a finding, unless their accelerator and clock have shown
/// it.
void remove_passes_that_cannot_show(const std::function<bool(const StoredCase&)>& has_finding,
                                    CaseResults& earlier, CaseResults& latest);

/// Returns the last pass before `run_id`, or in it, that has run with `used`. Returns null if a failure comes
/// first.
const StoredCase* last_pass_with(const AccelAndClock& used, const CaseResults& earlier,
                                 const std::string& run_id);

}  // namespace o2lab
