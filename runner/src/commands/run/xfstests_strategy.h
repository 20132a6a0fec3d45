// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab run --xfstests`: compare each test with a baseline, and rerun each difference.
#pragma once

#include <deque>

#include "commands/run/run_strategy.h"
#include "xfstests/baseline.h"

namespace o2lab {

/// The outcomes that a run is compared with.
struct NamedBaseline {
  std::string name;  ///< for the summary
  XfstestsBaseline outcomes{};

  /// Returns the baseline's description of this failure, or nothing if the baseline does not have it.
  std::optional<std::string> known_failure(const CaseResult& result) const;
};

/// Reads the file of --baseline, or else the shipped baseline that fits the kernel's fixes.
NamedBaseline load_xfstests_baseline(const RunArguments& options);

/// Builds the kernel for --baseline unpatched. Throws ErrorKind::input if the tests cannot be compared.
void prepare_unpatched_comparison(const RunArguments& options, const StopFd& stop);

class XfstestsStrategy : public RunStrategy {
 public:
  /// `options`, `expected` and `baseline` must outlive the strategy.
  XfstestsStrategy(const RunArguments& options, const ExpectedFailures& expected,
                   const NamedBaseline& baseline, ResumeState earlier, const WorkerPool::Limits& limits,
                   Rounds::Fits fits);

  void on_start(WorkerPool& pool) override;
  void run(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  Conclusion conclude(WorkerPool& pool) override;

 private:
  void rerun_if_different(const CaseResult& result);
  void run_due_tests_unpatched(WorkerPool& pool);

  const RunArguments& arguments_;
  const ExpectedFailures& expected_;
  const NamedBaseline& baseline_;
  std::deque<Trial> reruns_;
  bool has_finished_first_runs_ = false;
};

}  // namespace o2lab
