// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab run --known-bugs verify`: finds the steps that cases omit for a known bug, although
// they pass on this kernel.
#pragma once

#include <deque>

#include "bugs/expected_failures.h"
#include "run/strategy.h"

namespace o2lab {

/// Runs each case as usual, and then once more for each step that it has omitted, with only that step
/// restored.
class OmissionStrategy : public Strategy {
 public:
  /// A step that passes runs up to `max_trials` times, because its bug may be a race.
  OmissionStrategy(const std::vector<std::string>& cases, const ExpectedFailures& expected, int max_trials);

  void on_start(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  Conclusion conclude(WorkerPool& pool) override;

 private:
  void judge_restored_step(const Trial& trial, CaseResult& result);

  const ExpectedFailures& expected_failures_;
  const int max_trials_;
  fs::path run_dir_;
  std::deque<Trial> queue_;
  std::string outcomes_;  ///< one line for each trial of a step
  int omitted_steps_ = 0, failing_steps_ = 0, passing_steps_ = 0;
};

}  // namespace o2lab
