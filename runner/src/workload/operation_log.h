// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a concurrent file system workload on several nodes and records each operation, for check_history().
#pragma once

#include <fstream>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/wait.h"
#include "cluster/node.h"
#include "workload/operation_log_check.h"

namespace o2lab {

/// Parameters of a recorded workload.
struct HistoryPlan {
  std::string directory = "/mnt/history";
  int threads = 2;        ///< number of threads per node, from 1 to 16
  Duration pause = 20ms;  ///< time between the starts of two consecutive operations of a thread
  uint64_t seed = 1;      ///< the same seed gives each thread the same operations
  /// If true, the shared counter is locked with fcntl(2) instead of flock(2). With o2cb, fcntl locks are
  /// local to a node.
  bool fcntl = false;
};

/// Runs `o2work history` on several nodes. Its threads append to files, overwrite their own regions
/// (buffered, O_DIRECT, mmap), rename files, increment a counter under one shared lock, change inode
/// attributes and directories, read each other's changes, and write the same blocks without a lock. The host
/// records the start and end of each operation, in memory and in `log`.
class History {
 public:
  /// Returns when all threads have created their files.
  History(const std::vector<Node*>& nodes, WaitHub& hub, const HistoryPlan& plan, const fs::path& log);
  ~History() { hub_.before_release(); }
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  /// Returns all operations recorded so far. The operations of each thread are in the order in which they
  /// ran.
  std::vector<HistoryOp> ops() const;
  /// Waits until `node` has ended `more` further operations, successfully or not.
  void wait_for(int node, size_t more, Duration limit);
  /// Stops the threads that still run and waits for their end. Operations that this interrupts are recorded
  /// without an end.
  void stop();
  /// Returns the nodes whose workload had ended before stop(), for example because the node died.
  const std::set<int>& nodes_that_ended_early() const { return nodes_that_ended_early_; }
  /// Name in earlier releases.
  const std::set<int>& broken_off() const { return nodes_that_ended_early(); }
  /// Reads every object (file, file region or attribute) of the workload on the node `reader`, and returns
  /// the versions found.
  HistoryState read(Node& reader) const;

 private:
  struct Source {
    Node* node = nullptr;
    bool ready = false;
    std::vector<HistoryOp> ops;
    std::map<int, size_t> open;  ///< for each thread, the index in `ops` of its unfinished operation
    size_t done = 0;
    std::unique_ptr<RemoteProcess> process;
  };
  void handle_line(Source& source, const StampedLine& line);

  WaitHub& hub_;
  HistoryPlan plan_;
  mutable std::mutex mutex_;
  std::ofstream log_;
  std::set<int> nodes_that_ended_early_;
  // The workload process of each node. This member is declared last, because the threads that read the
  // processes' output use the other members.
  std::map<int, Source> workload_by_node_;
};

/// Parses one output line of `o2work history`. A start line appends an operation to `ops`; an end line
/// completes the thread's operation in `open`. Returns false for any other line.
bool take_history_line(const std::string& text, int node, TimePoint at, std::vector<HistoryOp>& ops,
                       std::map<int, size_t>& open);

}  // namespace o2lab
