// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <memory>
#include <string>

#include "cluster/module_swap.h"
#include "worker/case_bundle.h"
#include "worker/fresh_cluster.h"
#include "worker/swapped_cluster.h"
#include "worker/trial.h"

namespace o2lab {

/// Main function of the process of a lab: runs the trials that come over `fd` (worker/json_lines.h) until the
/// stream ends or `stop` is raised. Returns an exit code. `number`: RunOptions::lab.
int serve_trials(const RunOptions& options, const StopFd& stop, int number, int fd);

/// The case as this trial runs it: on its kernel, and on nodes that boot if it says so.
RegisteredCase case_for(RegisteredCase one, const Trial& trial);

/// One lab. Runs cases one after another, each to its verdict.
class Worker {
 public:
  /// Throws as LabContext does.
  Worker(const RunOptions& options, const StopFd& stop, const LabContext::MakeHypervisor& make = {});

  /// Runs a case. Repeats it once if the lab itself failed, and on a slower lab clock if the clock may have
  /// caused the failure. Throws only if the modules of the trial are not built.
  CaseResult run(const RegisteredCase& asked, const Trial& trial = {});
  /// Records a failed GoogleTest expectation of the running case.
  void expectation_failed(const std::string& text, const char* file, int line);

  LabContext& lab() { return lab_; }
  bool can_go_on() const { return !lab_.interrupted() && lab_.broken().empty(); }
  /// Describes what the running case is doing, for progress output. Thread-safe.
  std::string doing();
  /// Powers off all nodes and sets the totals of the run. Call it after the last case.
  void finish();

 private:
  ClusterSource& source_for(const RegisteredCase& wanted);
  /// Creates a new folder for a case below cases/ of the run.
  fs::path new_case_dir(const std::string& name) const;
  CaseResult attempt(const RegisteredCase& wanted, const Trial& trial, const fs::path& case_dir,
                     const Schedule* replayed);
  /// Returns why the last attempt does not count and must be repeated; empty if it counts. If the lab clock
  /// may have caused the failure, the next attempt uses a slower one.
  std::string reason_to_retry(const CaseResult& result, bool first);
  /// Writes the fault schedule to the folder of the case. If the case failed, runs it again with fewer
  /// faults, also writes the smallest schedule that still fails, and names it in `result`.
  void keep_schedule(const RegisteredCase& wanted, const Trial& trial, const fs::path& case_dir,
                     const Schedule& schedule, CaseResult& result);
  /// Writes the bundle of a failed case. `from` and `to`: range of its events.
  void leave_bundle(const RegisteredCase& wanted, const fs::path& case_dir, size_t from, size_t to,
                    CaseResult& result);

  LabContext lab_;
  CaseEvidence evidence_;
  LiveCluster live_;
  FreshCluster fresh_;
  SwappedCluster swapped_;
  CaseBundle bundle_;
  std::optional<ModulePrefix> modules_;  ///< of the running trial; empty: those of its kernel
  size_t begun_ = 0;                     ///< position of the last attempt's first event
  Duration behind_{};                    ///< CaseAttempt::behind() of the last attempt
  Pace pace_;                            ///< for the next attempt
};

}  // namespace o2lab
