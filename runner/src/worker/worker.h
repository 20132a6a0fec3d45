// SPDX-License-Identifier: GPL-2.0-or-later
// A worker is a process that owns one lab and runs trials in it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "cluster/module_swap.h"
#include "judge/clock_lag.h"
#include "worker/case_bundle.h"
#include "worker/fresh_cluster.h"
#include "worker/swapped_cluster.h"
#include "worker/trial.h"

namespace o2lab {

/// The main function of a worker process. Runs the trials that arrive on `fd` (worker/json_lines.h) until the
/// stream ends or `stop` is raised, and returns an exit code. `number` is the lab's number in the run.
int serve_trials(const RunOptions& options, const StopFd& stop, int number, int fd,
                 std::optional<HostClock::time_point> budget_end);

/// Returns the case with the trial's overrides applied: Trial::kernel and Trial::boots.
RegisteredCase case_with_trial_overrides(RegisteredCase one, const Trial& trial);

/// Runs cases in one lab, one after another.
class Worker {
 public:
  /// Finds the builds and creates the run directory. Throws ErrorKind::input or ErrorKind::environment before
  /// anything is started.
  Worker(const RunOptions& options, const StopFd& stop, const LabContext::MakeHypervisor& make = {});

  /// Runs a case. The case is retried once after an infrastructure error, and retried on a slower lab clock
  /// if the clock may have caused the failure. Throws only if the trial's modules are not built.
  CaseResult run(const RegisteredCase& requested, const Trial& trial = {});
  /// Sets a function that gets a failed result before its faults are shrunk, which can take many runs.
  void on_early_verdict(std::function<void(const CaseResult&)> send) {
    send_early_verdict_ = std::move(send);
  }
  /// Sets the end of the run's time budget, which limits the time for shrinking.
  void set_budget_end(std::optional<HostClock::time_point> end) { budget_end_ = end; }
  /// Records a failed GoogleTest expectation of the running case.
  void expectation_failed(const std::string& text, const char* file, int line);

  LabContext& lab() { return lab_; }
  bool can_continue() const { return !lab_.interrupted() && lab_.unusable_reason().empty(); }
  /// Describes what the running case is doing, for progress output. Thread-safe.
  std::string progress_text();
  /// Powers off all nodes and sets the totals of the run. Call it after the last case.
  void finish();

 private:
  ClusterSource& cluster_source_for(const RegisteredCase& test_case);
  /// Creates a new directory for a case below the run's cases/.
  fs::path new_case_dir(const std::string& name) const;
  CaseResult run_attempt(const RegisteredCase& test_case, const Trial& trial, const fs::path& case_dir,
                         const Schedule* replayed);
  /// Returns why the last attempt does not count and must be repeated; empty if it counts. If the lab clock
  /// may have caused the failure, the next attempt uses a slower one.
  std::string reason_to_retry(const CaseResult& result, bool first);
  /// Returns a reason if a known race has ended the attempt, and adds the ID of its bug to `races`.
  std::string reason_to_retry_after_race(const CaseResult& result, std::vector<std::string>& races);
  /// Writes the fault schedule to the case directory. If the case failed, also reruns it with fewer faults,
  /// writes the smallest schedule that still fails, and reports that schedule in `result`.
  void save_and_shrink_schedule(const RegisteredCase& test_case, const Trial& trial, const fs::path& case_dir,
                                const Schedule& schedule, CaseResult& result);
  /// Writes the bundle of a failed case. Its events are those at positions `from` to `to`.
  void write_case_bundle(const RegisteredCase& test_case, const fs::path& case_dir, size_t from, size_t to,
                         CaseResult& result);

  LabContext lab_;
  CaseEvidence evidence_;
  LiveCluster live_cluster_;
  FreshCluster fresh_source_;
  ModuleSwapCluster module_swap_source_;
  CaseBundle bundle_;
  std::optional<ModulePrefix> modules_to_swap_in_;  ///< modules to swap in; empty: the kernel's own
  size_t first_event_position_ = 0;                 ///< position of the last attempt's first event
  HostLag clock_lag_;                               ///< of the last attempt
  bool was_host_at_fault_ = false;                  ///< in the last attempt
  std::optional<HostClock::time_point> budget_end_;
  ClockSpeed next_clock_speed_;  ///< the clock speed for the next attempt
  std::function<void(const CaseResult&)> send_early_verdict_;
};

}  // namespace o2lab
