// SPDX-License-Identifier: GPL-2.0-or-later
// Runs slow or blocking jobs (fencing, disk reads, name resolution) in child processes of `o2member watch`.
#pragma once

#include <array>
#include <bitset>
#include <cstdint>

#include "host.h"

namespace o2member {

/// Sets oom_score_adj of this process, from -1000 (never killed) to 1000. Returns false if that is not
/// permitted.
bool set_oom_score(const std::string& score);

/// Runs each job in its own process, so that the daemon `o2member watch` never blocks or forks: the daemon's
/// memory is locked, and its disk may hang. A supervisor process forks the jobs. Only the latest request for
/// each node is tracked. If the supervisor dies, it is restarted and receives the outstanding requests again.
class JobRunner : NonCopyable {
 public:
  struct Result {
    uint32_t node;
    uint32_t request_id;
    bool success;
  };
  /// The function that a job's process runs. `name` is the text passed to submit(). The return value becomes
  /// the exit status of the process, where 0 means success.
  using Job = std::function<int(const char* name)>;

  /// Starts the supervisor, or throws Failure. A job that exceeds `timeout` is killed with its process group
  /// and reported as failed, even if it does not exit. The destructor kills running jobs. The supervisor is
  /// exempt from the OOM killer, and jobs get the caller's original oom_score_adj.
  /// If `caller_timeout` is set and the supervisor stays idle for that long, it assumes that the caller hangs
  /// and kills the caller.
  JobRunner(Job job, Milliseconds timeout, Milliseconds caller_timeout = {});
  ~JobRunner() override;

  /// Returns a descriptor that is readable when next_result() should be called, or -1 while the supervisor
  /// cannot be started.
  int descriptor() const { return socket_; }
  /// Requests a job. Returns false if `name` exceeds 63 bytes or the socket is full. Does not block or
  /// allocate.
  bool submit(uint32_t node, uint32_t request_id, const char* name);
  /// Fetches the result of a finished job. Returns false if there is none.
  bool next_result(Result& result);

 private:
  struct Request {
    uint32_t node;
    uint32_t request_id;
    char name[64];
  };
  class Supervisor;

  bool start_supervisor();
  void restart_supervisor();
  bool send(const Request& request);

  const Job job_;
  const Milliseconds job_timeout_;
  const Milliseconds caller_timeout_;
  const std::string job_oom_score_;
  int socket_ = -1;
  pid_t supervisor_pid_ = -1;
  Clock::time_point next_restart_at_{};
  std::array<Request, 256> requests_{};    ///< the latest request, indexed by node
  std::bitset<256> outstanding_requests_;  ///< the requests that have no result yet
};

/// A job that runs on request in a JobRunner, with at least `interval` between two starts.
class RecurringJob {
 public:
  RecurringJob(JobRunner::Job job, Milliseconds interval, Milliseconds timeout,
               Milliseconds caller_timeout = {})
      : runner_(std::move(job), timeout, caller_timeout), min_interval_(interval) {}

  int descriptor() const { return runner_.descriptor(); }
  /// Requests a run of the job. The run starts at the first update() after the minimum interval has passed.
  void request() { requested_ = true; }
  /// Starts the job if it is due. Returns true if a run of the job has finished since the last call, whether
  /// or not the run succeeded.
  bool update(Clock::time_point now);

 private:
  JobRunner runner_;
  const Milliseconds min_interval_;
  bool requested_ = false;
  bool running_ = false;
  Clock::time_point next_run_at_{};
};

/// Returns a job that runs `command` with /bin/sh and passes the name as its last argument.
JobRunner::Job make_shell_job(const std::string& command);

}  // namespace o2member
