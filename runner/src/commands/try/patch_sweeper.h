// SPDX-License-Identifier: GPL-2.0-or-later
// The step of `o2lab try` that sweeps the changed functions on the patched kernel. Each distinct failure that
// recurs becomes a case that PatchStrategy compares with the base.
#pragma once

#include "commands/try/sweep_failure_check.h"
#include "sweep/sweep_of_changes.h"
#include "sweep/sweep_strategy.h"

namespace o2lab {

class PatchSweeper : public SweepStrategy {
 public:
  struct Comparisons {
    Strategy& strategy;  ///< its trials take precedence over further points
    std::string base_kernel;
    /// Gets a failure on the patched kernel, and the registered case that has run it.
    std::function<void(const RegisteredCase&, const CaseResult&)> add_failure;
    std::function<bool()> ends_sweep;
  };

  /// `options.kernel` is the patched kernel. The points start within `time`, for which no recording counts.
  PatchSweeper(const RunOptions& run, const Options& options, ChangedFunctions functions, Duration time);

  void run_with(WorkerPool& pool, const Comparisons& comparisons);
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;

  /// Makes `trial` repeat the failure with this full name.
  void prepare_repetition(const std::string& name, bool is_on_base, Trial& trial);
  /// Returns the result to compare. A kernel that does not reach the point has passed.
  CaseResult end_repetition(const Trial& trial, CaseResult result, bool is_on_base);
  bool has_base_reached(const std::string& name) const { return reached_on_base_.contains(name); }
  /// Writes the script of this failure, whose folder another one with the same cause may have taken. Returns
  /// its path.
  std::string write_reproducer(const std::string& name);

  SweepOfChanges coverage() const;
  /// Returns the trials that have ended with an infrastructure error.
  const std::vector<CaseResult>& errors() const { return errors_; }
  /// Returns the points whose failures have recurred, but whose scenarios the base could not run.
  const std::vector<SweepPoint>& incomparable_points() const { return incomparable_points_; }
  std::string html_section() const;

 private:
  void on_failure(const SweepFinding& finding, bool is_new) override;
  std::optional<Trial> next_trial_of_check();
  void on_result_of_check(const Trial& trial, CaseResult& result);
  bool is_compared(const std::string& cause) const;
  bool needs_check(const SweepFinding& finding) const;
  void prepare_trial(const SweepFinding& finding, const std::vector<SweepPoint>& batch, Trial& trial);
  fs::path file_of(const Trial& trial) const;

  const uint64_t seed_;
  const std::string kernel_;
  const size_t scenario_count_;
  const ChangedFunctions functions_;
  Duration time_left_;  ///< while `end_` is empty, which it is during recordings
  std::optional<HostClock::time_point> end_;
  const WorkerPool* workers_ = nullptr;
  const Comparisons* comparisons_ = nullptr;
  fs::path trial_dir_;
  std::deque<SweepFailureCheck> checks_;  ///< only the first one runs
  bool is_check_running_ = false;
  std::map<std::string, SweepFailureCheck> compared_;  ///< by the full name of the case
  std::set<std::string> reached_on_base_;              ///< keys of `compared_`
  std::vector<CaseResult> errors_;
  std::vector<SweepPoint> incomparable_points_;
  unsigned repetition_count_ = 0;
};

}  // namespace o2lab
