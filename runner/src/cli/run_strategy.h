// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab run`: run each selected case once per round and report the verdicts.
#pragma once

#include <set>

#include "bugs/expected_failures.h"
#include "cli/resume.h"
#include "cli/run.h"
#include "run/rounds.h"
#include "stats/failure_rate.h"

namespace o2lab {

class RunStrategy : public Strategy {
 public:
  /// `earlier` is empty unless the run is resumed. The arguments that are references must outlive the
  /// strategy.
  RunStrategy(const RunArguments& options, const ExpectedFailures& expected, ResumeState earlier,
              const WorkerPool::Limits& limits, Rounds::Fits fits);
  /// Returns the limits from the constructor, adjusted for --keep, --resume and GoogleTest's flags.
  const WorkerPool::Limits& limits() const { return limits_; }
  /// Sets the cases to run. run() calls it when GoogleTest has applied its filter and sharding.
  void schedule_cases(WorkerPool& pool, const Rounds::Cases& cases);

  void run(WorkerPool& pool) override;
  void on_start(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  Conclusion conclude(WorkerPool& pool) override;

 private:
  bool is_rate_known(const RegisteredCase& one) const { return rate_ && rate_->is_decided(one.full_name()); }
  void print_progress(const CaseResult& result);

  const RunArguments& options_;
  const ExpectedFailures& expected_;
  ResumeState earlier_;
  std::set<std::pair<std::string, unsigned>> kept_;  ///< case and round of each result from before --resume
  const int repeat_;
  WorkerPool::Limits limits_;
  const Rounds::Fits fits_;
  std::optional<RateEstimator> rate_;  ///< set with --until-confident
  std::optional<Rounds> rounds_;
  int finished_ = 0, total_ = 0;  ///< numbers of trials
};

}  // namespace o2lab
