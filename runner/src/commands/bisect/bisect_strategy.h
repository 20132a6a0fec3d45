// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab bisect`: find the patch of a series that introduced a failure, or that fixed it.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "bugs/target_failure.h"
#include "caseapi/case_spec.h"
#include "commands/bisect/bisect_record.h"
#include "commands/bisect/bisect_steps.h"
#include "run/strategy.h"
#include "run/warning_printer.h"
#include "stats/noisy_bisect.h"
#include "worker/run_options.h"

namespace o2lab {

/// The kernel with a given number of patches.
struct StepKernel {
  std::string name;   ///< FLAVOUR@PATCH, for the results
  std::string build;  ///< name of the link in build/kernel
  int prefix = 0;     ///< the index of the module set in that build to load; see Trial::prefix
};

/// Runs a bisection, one trial at a time. In this class, a "step" is an index of NoisyBisect, which counts
/// from the end that passes to the end that fails. BisectSteps and BisectRecord count patches instead;
/// patches_at() converts a step to a number of patches.
class BisectStrategy : public Strategy {
 public:
  /// Builds the kernel with the first `patches` patches. Throws ErrorKind::kernel if they do not compile.
  using BuildKernel = std::function<StepKernel(size_t patches, std::FILE* progress)>;

  /// Replays the trials that `record` already has, and saves the record. `run_dir` must exist.
  BisectStrategy(const RegisteredCase& one, BisectSteps series_steps, BisectRecord record,
                 BuildKernel build_kernel, const RunOptions& options, fs::path run_dir, const StopFd& stop);

  /// Builds the kernel for the first trial. Returns null if no trial is needed or possible.
  const StepKernel* build_first_kernel();
  /// Returns null if the good end cannot be tested.
  const StepKernel* build_good_end();
  /// Logs and saves the result of the search so far, and stores its text in `result_line`.
  Conclusion conclude_search(std::string& result_line);

  void on_start(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  Conclusion conclude(WorkerPool& pool) override;

 private:
  /// Whether a step stays excluded from the search after --resume.
  enum class Exclusion { permanent, this_run };
  /// The latest consecutive trials of a step that were inconclusive.
  struct InconclusiveStreak {
    int trials = 0;
    bool had_no_verdict = false;  ///< at least one of these trials ended with an infrastructure error
  };

  const BisectRequest& request() const { return record_.request(); }
  size_t patches_at(size_t step) const {
    return patch_counts_.at(request().searches_for_fix ? patch_counts_.size() - 1 - step : step);
  }
  std::optional<size_t> step_for_patch_count(size_t patches) const;
  void choose_steps();
  void replay_trials();
  std::optional<bool> reproduces_target_failure(const BisectTrial& trial) const;
  void exclude_step(size_t step, const std::string& reason, Exclusion exclusion = Exclusion::permanent);
  std::optional<size_t> build_next_step();
  const StepKernel* build_step(size_t step);
  std::string progress_text() const;
  /// True if the search found no passing step only because the steps nearer the good end were inconclusive.
  bool is_good_end_inconclusive(const NoisyBisect::Answer& answer) const {
    return answer.found == NoisyBisect::Found::fails_everywhere &&
           record_.has_trial_nearer_good_end(patches_at(answer.first_bad));
  }
  std::string result_text(const NoisyBisect::Answer& answer) const;

  const RegisteredCase& case_;
  const BisectSteps series_steps_;
  BisectRecord record_;
  const BuildKernel build_kernel_;
  const RunOptions& options_;
  const fs::path run_dir_;
  const StopFd& stop_;
  std::vector<size_t> patch_counts_;      ///< the numbers of patches that may be tested, in ascending order
  std::map<size_t, StepKernel> kernels_;  ///< the kernels built so far, by number of patches
  std::optional<NoisyBisect> search_;
  std::optional<TargetFailure> target_failure_;
  std::optional<size_t> current_step_;  ///< the step whose modules the nodes have loaded
  std::map<size_t, InconclusiveStreak>
      inconclusive_streaks_;  ///< the current streak of inconclusive trials, by step
  /// the steps, as numbers of patches, that are excluded until --resume because their trials had no verdict
  std::set<size_t> excluded_this_run_;
  WarningPrinter warning_printer_;
};

}  // namespace o2lab
