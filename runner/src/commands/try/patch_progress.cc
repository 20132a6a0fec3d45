// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_progress.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/valid_text.h"
#include "report/text.h"

namespace o2lab {

PatchProgress::PatchProgress(const PatchTrials& trials, size_t patches,
                             const std::vector<PatchMemory::Candidate>& cases, int labs)
    : trials_(trials), patches_(patches), labs_(labs) {
  for (const PatchMemory::Candidate& one : cases) durations_[one.name] = one.takes;
}

std::string PatchProgress::label(const PatchTrial& trial) const {
  if (trial.step == PatchTrial::Step::search)
    return fmt::format("with {} of {} patches", trial.patches, patches_);
  std::string side =
      fmt::format("{} the {}", trial.patches == 0 ? "without" : "with", patches_ == 1 ? "patch" : "series");
  if (trial.step == PatchTrial::Step::look) return side;
  return fmt::format("{}, pair {} of {}", side, trial.repetition, trials_.planned_pairs(trial.test));
}

std::string PatchProgress::time_left() const {
  Duration total{}, longest{};
  for (const auto& [test, count] : trials_.trials_left()) {
    total += durations_.at(test) * count;
    if (count > 0) longest = std::max(longest, durations_.at(test));
  }
  if (total == Duration::zero()) return "";
  return fmt::format("; about {} left", roughly(std::max(total / labs_, longest)));
}

std::string PatchProgress::lines_after(const PatchTrial& trial, const CaseResult& result) {
  durations_[trial.test] = result.waited();
  std::string out = fmt::format("o2lab: {} ({}): {} after {}{}\n", trial.test, label(trial),
                                name_of(result.verdict), human(result.waited()), time_left());
  if (result.verdict != Verdict::pass)
    out += fmt::format("       {}\n", one_line(main_failure_of(result), 160));
  for (const Difference& one : trials_.preliminary(trial.test))
    if (announced_.emplace(one.failure.full_name(), id_of(one.finding)).second)
      out += fmt::format("o2lab: preliminary: {} fails only with the {}: {}\n", one.failure.full_name(),
                         patches_ == 1 ? "patch" : "series", one_line(summary_of(one.finding), 160));
  return out;
}

}  // namespace o2lab
