// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <array>
#include <bitset>
#include <cstdint>

#include "host.h"

namespace o2member {

/// Sets how readily the kernel ends this process when memory is short, -1000 (never) to 1000. False where it
/// may not.
bool set_oom_score(const std::string& score);

/// Does what may take long or hang, each piece in a process of its own, so that the watch, whose memory is
/// locked and whose disk may hang, neither waits nor forks. One piece at a time for a node. When the process
/// that looks after them is gone another one is started, and does again what it was asked for.
class JobRunner : NonCopyable {
 public:
  struct Result {
    uint32_t node;
    uint32_t request_id;
    bool success;
  };
  /// Called in a process of its own, which ends with what it returns; 0 is success.
  using Job = std::function<int(const char* name)>;

  /// Starts the process. What runs longer than `limit` is killed, with what it has started, and has failed,
  /// gone or not; what runs when this object goes is killed, too. The kernel spares the process when memory
  /// is short, but not the work, which has the score that this process had. Throws Failure.
  /// With `silence`, the caller is taken for hung and killed when it has had no work done for so long.
  JobRunner(Job job, Milliseconds timeout, Milliseconds caller_timeout = {});
  ~JobRunner() override;

  /// Readable when there is something for next(); -1 while no process can be started.
  int descriptor() const { return socket_; }
  /// Names longer than 63 bytes are cut by nobody: false. Does not block and allocates nothing.
  bool submit(uint32_t node, uint32_t request_id, const char* name);
  /// False when there is none.
  bool next_result(Result& result);

 private:
  struct Request {
    uint32_t node;
    uint32_t request_id;
    char name[64];
  };
  class Supervisor;

  bool start();
  void restart();
  bool send(const Request& request);

  const Job job_;
  const Milliseconds timeout_;
  const Milliseconds caller_timeout_;
  const std::string oom_score_;
  int socket_ = -1;
  pid_t pid_ = -1;
  Clock::time_point next_start_{};
  std::array<Request, 256> requests_{};  ///< by node
  std::bitset<256> outstanding_;         ///< of these, those without a result
};

/// One piece of work that a Helper does whenever it is wanted, with at least `pause` from start to start.
class RecurringJob {
 public:
  RecurringJob(JobRunner::Job job, Milliseconds interval, Milliseconds timeout,
               Milliseconds caller_timeout = {})
      : runner_(std::move(job), timeout, caller_timeout), interval_(interval) {}

  int descriptor() const { return runner_.descriptor(); }
  /// It begins at the next look() after the pause.
  void request() { requested_ = true; }
  /// True when one has ended, well or not, since the last look.
  bool update(Clock::time_point now);

 private:
  JobRunner runner_;
  const Milliseconds interval_;
  bool requested_ = false;
  bool running_ = false;
  Clock::time_point next_start_{};
};

/// `command`, run by /bin/sh with the name as its last argument.
JobRunner::Job shell_command(const std::string& command);

}  // namespace o2member
