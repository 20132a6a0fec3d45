// SPDX-License-Identifier: GPL-2.0-or-later
// The worker pool of real runs, in which each worker is a child process.
#pragma once

#include <memory>
#include <vector>

#include "run/activity_line.h"
#include "run/shared_admission.h"
#include "run/worker_pool.h"

namespace o2lab {

/// Each worker process owns one lab: nodes, network, disks and a libvirt connection. The calling process has
/// no lab. It must be single-threaded, because it forks.
class ProcessWorkerPool final : public WorkerPool {
 public:
  /// The main function of a worker process, such as serve_trials(). `fd` is its socket to the pool.
  using WorkerMain = std::function<int(int number, int fd)>;

  /// Starts the first worker and waits until it is ready; throws the worker's error if it fails. Further
  /// workers start when there is a trial for them.
  ProcessWorkerPool(WorkerMain main, fs::path run_dir, const Limits& limits, const StopFd& stop);
  ~ProcessWorkerPool() override;

  /// Makes each trial wait until the other commands of a nightly run leave room for it.
  void share_host(SharedAdmission admission) { shared_admission_.emplace(std::move(admission)); }
  /// Sets the function that gives the expected duration of a case, for the status line.
  void estimate_trials_by(std::function<Duration(const std::string&)> expected_duration) {
    expected_duration_ = std::move(expected_duration);
  }
  void run_until(Strategy& strategy, const std::function<bool()>& is_done) override;
  void finish(Strategy& strategy) override;
  /// Returns why a worker could not write its whole timeline; empty if all timelines are complete.
  const std::string& timeline_error() const { return timeline_error_; }

 private:
  struct WorkerProcess;
  WorkerProcess& start_worker();
  /// Sends the next trial to `worker`, or to a new worker if that is null. Returns false if there is no
  /// trial, or if the trial has to wait.
  bool assign_trial(WorkerProcess* worker);
  void assign_trials_to_idle_workers();
  /// Waits up to 1 s for messages from the workers or for a stop request, and handles the messages.
  void poll_workers();
  /// Kills workers that exceed the trial timeout, or that still run a trial long after a stop request.
  void kill_stuck_workers();
  void on_message(WorkerProcess& worker, const nlohmann::json& message);
  /// Stores a failure whose faults are being shrunk, so that it survives a kill of the run. The final result
  /// replaces it.
  void store_early_verdict(CaseResult result);
  void forward_stderr(WorkerProcess& worker);
  void on_trial_end(WorkerProcess& worker, CaseResult result);
  void on_worker_exit(WorkerProcess& worker);
  std::vector<const Trial*> running_trials() const;
  bool has_running_trial() const { return !running_trials().empty(); }
  /// Returns progress_line(). With a single worker, the text also has the current step of the case.
  std::string activity_text() const;

  const WorkerMain worker_main_;
  Strategy* strategy_ = nullptr;
  std::function<Duration(const std::string&)> expected_duration_;
  std::optional<SharedAdmission> shared_admission_;
  std::optional<Trial> waiting_trial_;  ///< taken from the strategy, but not yet admitted
  ActivityLine activity_line_;
  std::vector<std::unique_ptr<WorkerProcess>> workers_;
  std::string timeline_error_;
  std::optional<Error> first_error_;
  bool first_worker_ready_ = false, shutting_down_ = false;
  int started_workers_ = 0;
  std::optional<TimePoint> stop_requested_at_;
  double runner_cpu_seconds_ = 0, qemu_cpu_seconds_ = 0;
};

}  // namespace o2lab
