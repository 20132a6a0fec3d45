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
  int threads = 2;        ///< per node, 1 to 16
  Duration pause = 20ms;  ///< between the starts of two operations of a thread
  uint64_t seed = 1;      ///< the same seed gives each thread the same operations
  /// lock the counter with fcntl instead of flock; with o2cb, fcntl locks are node-local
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
  ~History() { hub_.letting_go(); }
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  /// All operations so far; those of one thread are in order.
  std::vector<HistoryOp> ops() const;
  /// Waits until `node` has ended `more` further operations, successfully or not.
  void wait_for(int node, size_t more, Duration limit);
  /// Stops the threads that still run and waits for their end. Operations that this interrupts are recorded
  /// without an end.
  void stop();
  /// Returns the nodes whose workload had ended before stop(), for example because the node died.
  const std::set<int>& broken_off() const { return broken_off_; }
  /// Reads all objects on `reader`.
  HistoryState read(Node& reader) const;

 private:
  struct Source {
    Node* node = nullptr;
    bool ready = false;
    std::vector<HistoryOp> ops;
    std::map<int, size_t> open;  ///< by thread: index in `ops` of its operation that has not ended
    size_t done = 0;
    std::unique_ptr<RemoteProcess> process;
  };
  void handle_line(Source& source, const StampedLine& line);

  WaitHub& hub_;
  HistoryPlan plan_;
  mutable std::mutex mutex_;
  std::ofstream log_;
  std::set<int> broken_off_;
  // by node; declared last, because the sources' threads use the members above
  std::map<int, Source> sources_;
};

/// Parses one output line of `o2work history`. A start line appends an operation to `ops`; an end line
/// completes the thread's operation in `open`. Returns false for any other line.
bool take_history_line(const std::string& text, int node, TimePoint at, std::vector<HistoryOp>& ops,
                       std::map<int, size_t>& open);

}  // namespace o2lab
