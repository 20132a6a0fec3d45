// SPDX-License-Identifier: GPL-2.0-or-later
// Runs `o2work calls` on the nodes of a lab and exchanges calls and results with it.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>

#include "caseapi/lab.h"
#include "disk/disk_log.h"
#include "fuzz/calls.h"

namespace o2lab {

/// The fuzzer formats the second shared disk again and again. The first only carries the disk heartbeat, so
/// that no mount waits for a heartbeat to start, and no held write stops one.
inline constexpr int kFuzzDisk = 1;

/// The methods throw ErrorKind::timeout if a call hangs, and ErrorKind::check if an executor has exited.
class FuzzExecutors {
 public:
  /// The calls run at the mount point of `volume`.
  explicit FuzzExecutors(Lab& lab, int volume = kFuzzDisk);
  ~FuzzExecutors();
  FuzzExecutors(const FuzzExecutors&) = delete;
  FuzzExecutors& operator=(const FuzzExecutors&) = delete;

  /// Runs a batch (see first_batch()) and appends its results. After an exception, `results` has those that
  /// precede the first missing one.
  void run(std::span<const FuzzCall> batch, std::vector<FuzzCallResult>& results);
  FuzzCallResult run_one(const FuzzCall& call);
  /// Forgets the executor of a node that has died. The next call for the node starts a new one.
  void drop(int node);
  /// Lets the write of an Op::held_write reach the disk, if one is held.
  void release_held_write();
  /// Returns the oldest call of the last batch that has no result.
  const FuzzOperation& unanswered_call() const { return unanswered_call_; }

 private:
  struct Executor;
  Executor& executor_of(int node);
  void send(std::span<const FuzzCall> batch);
  size_t missing_results();
  void wait_for_results();
  void take_results(std::span<const FuzzCall> batch, std::vector<FuzzCallResult>& results);
  /// Submits an AIO write and makes the node's disk path hold only that request.
  void send_held_write(const FuzzCall& call);

  Lab& lab_;
  const int volume_;
  std::mutex mutex_;
  std::map<int, std::unique_ptr<Executor>> executors_;
  std::map<int, DiskLog> disk_logs_;
  std::optional<Undo> held_write_;
  FuzzOperation unanswered_call_;
};

}  // namespace o2lab
