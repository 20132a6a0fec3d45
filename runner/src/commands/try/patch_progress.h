// SPDX-License-Identifier: GPL-2.0-or-later
// The lines by which `o2lab try` reports its progress.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "commands/try/patch_memory.h"
#include "commands/try/patch_trials.h"

namespace o2lab {

class PatchProgress {
 public:
  /// `cases` have the expected durations; `labs` cases run at a time.
  PatchProgress(const PatchTrials& trials, size_t patches, const std::vector<PatchMemory::Candidate>& cases,
                int labs);

  /// The side and the pair of a trial: "with the patch, pair 2 of 5".
  std::string label(const PatchTrial& trial) const;
  /// To be called when PatchTrials has taken the result. Returns a line with the verdict and the time left,
  /// and one for each failure that has become a preliminary result.
  std::string lines_after(const PatchTrial& trial, const CaseResult& result);

 private:
  std::string time_left() const;

  const PatchTrials& trials_;
  const size_t patches_;
  const int labs_;
  std::map<std::string, Duration> durations_;  ///< of the last trial of each case, or as expected
  std::set<std::pair<std::string, FindingId>> announced_;
};

}  // namespace o2lab
