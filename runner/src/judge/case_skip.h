// SPDX-License-Identifier: GPL-2.0-or-later
// Skipping a case whose body has run and found that it has tested nothing.
#pragma once

#include "base/case_skipped.h"
#include "judge/result.h"

namespace o2lab {

/// Returns true if the body of the case threw CaseSkipped. Returns false for a case that was never started or
/// was interrupted.
inline bool was_skipped_by_its_body(const CaseResult& result) {
  return result.verdict == Verdict::skip && !result.dir.empty() && result.reason() != "interrupted";
}

}  // namespace o2lab
