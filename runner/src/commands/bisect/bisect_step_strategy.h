// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab bisect --step`: judge one commit for `git bisect run`.
#pragma once

#include "commands/bisect/bisect.h"
#include "run/strategy.h"
#include "run/warning_printer.h"

namespace o2lab {

// Exit codes as git-bisect(1) defines them; see also kBisectInconclusive.
inline constexpr int kGitBisectGood = 0;
inline constexpr int kGitBisectBad = 1;
inline constexpr int kGitBisectAbort = 200;  ///< above 127: git stops without judging the commit

/// Judges one commit. Runs the case until it fails with the symptom, has passed often enough, or has had too
/// many inconclusive trials in a row.
class BisectStepStrategy : public Strategy {
 public:
  BisectStepStrategy(std::string test, std::string kernel, const BisectOptions& options)
      : case_name_(std::move(test)), kernel_(std::move(kernel)), options_(options) {}

  void on_start(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  Conclusion conclude(WorkerPool& pool) override;

 private:
  const std::string case_name_, kernel_;
  const BisectOptions& options_;
  fs::path run_dir_;
  unsigned started_trials_ = 0;
  int passed_trials_ = 0;
  int inconclusive_in_a_row_ = 0;
  std::optional<int> git_bisect_exit_code_;  ///< empty until the commit is judged
  WarningPrinter warning_printer_;
};

}  // namespace o2lab
