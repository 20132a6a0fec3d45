// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_progress.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/valid_text.h"
#include "report/text/text.h"

namespace o2lab {

PatchProgress::PatchProgress(const PatchTrialScheduler& trials, size_t patches,
                             const std::vector<PatchCache::Candidate>& cases, int labs)
    : trials_(trials), patch_count_(patches), parallel_jobs_(labs) {
  for (const PatchCache::Candidate& one : cases) case_durations_[one.name] = one.duration;
}

std::string PatchProgress::trial_label(const PatchTrial& trial) const {
  if (trial.step == PatchTrial::Step::bisect)
    return fmt::format("with {} of {} patches", trial.applied_patch_count, patch_count_);
  std::string side = fmt::format("{} the {}", trial.applied_patch_count == 0 ? "without" : "with",
                                 patch_count_ == 1 ? "patch" : "series");
  if (trial.step == PatchTrial::Step::first_run) return side;
  return fmt::format("{}, pair {} of {}", side, trial.repetition,
                     trials_.estimated_run_pairs(trial.case_name));
}

std::string PatchProgress::format_time_left() const {
  Duration total{}, longest{};
  for (const auto& [test, count] : trials_.trials_left()) {
    const auto duration = case_durations_.find(test);
    if (count == 0 || duration == case_durations_.end()) continue;
    total += duration->second * count;
    longest = std::max(longest, duration->second);
  }
  if (total == Duration::zero()) return "";
  return fmt::format("; about {} left", approximate_duration(std::max(total / parallel_jobs_, longest)));
}

std::string PatchProgress::format_finished_trial(const PatchTrial& trial, const CaseResult& result) {
  case_durations_[trial.case_name] = result.waited();
  std::string out = fmt::format("o2lab: {} ({}): {} after {}{}\n", trial.case_name, trial_label(trial),
                                name_of(result.verdict), human(result.waited()), format_time_left());
  if (result.verdict != Verdict::pass)
    out += fmt::format("       {}\n", to_truncated_line(main_failure_of(result), 160));
  for (const PatchDifference& one : trials_.unconfirmed_regressions(trial.case_name))
    if (printed_findings_.emplace(one.example_failed_run.full_name(), id_of(one.finding)).second)
      out += fmt::format("o2lab: preliminary: {} fails only with the {}: {}\n",
                         one.example_failed_run.full_name(), patch_count_ == 1 ? "patch" : "series",
                         to_truncated_line(summary_of(one.finding), 160));
  return out;
}

}  // namespace o2lab
