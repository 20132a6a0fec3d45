// SPDX-License-Identifier: GPL-2.0-or-later
// Formats the progress messages of `o2lab try`.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "commands/try/patch_cache.h"
#include "commands/try/patch_trials.h"

namespace o2lab {

class PatchProgress {
 public:
  /// `patches` is the number of patches in the series. `cases` gives the expected duration of each case.
  /// `labs` is the number of cases that run in parallel.
  PatchProgress(const PatchTrialScheduler& trials, size_t patches,
                const std::vector<PatchCache::Candidate>& cases, int labs);

  /// Returns a label that says which kernel and which repetition a trial runs: "with the patch, pair 2 of 5".
  std::string trial_label(const PatchTrial& trial) const;
  /// Returns the progress lines for a finished trial: its verdict, the estimated time left, and any newly
  /// suspected regression. The scheduler must already have received `result`.
  std::string format_finished_trial(const PatchTrial& trial, const CaseResult& result);

 private:
  std::string format_time_left() const;

  const PatchTrialScheduler& trials_;
  const size_t patch_count_;
  const int parallel_jobs_;
  std::map<std::string, Duration> case_durations_;  ///< last or expected duration of each case
  std::set<std::pair<std::string, FindingId>> printed_findings_;
};

}  // namespace o2lab
