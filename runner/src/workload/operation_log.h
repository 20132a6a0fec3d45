// SPDX-License-Identifier: GPL-2.0-or-later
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
  bool fcntl = false;     ///< count under an fcntl lock, not flock; o2cb does not carry it to other nodes
};

/// Threads on several nodes that append to files, overwrite regions of their own (buffered, O_DIRECT,
/// mapped), rename files, count under one shared lock, change what inodes and directories say, look at what
/// the others have changed, and write the same blocks without a lock (o2work history). The host records the
/// start and end of each operation, in memory and in `log`.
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
  /// Nodes whose threads had ended before stop().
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
  void take(Source& source, const StampedLine& line);

  WaitHub& hub_;
  HistoryPlan plan_;
  mutable std::mutex mutex_;
  std::ofstream log_;
  std::set<int> broken_off_;
  std::map<int, Source> sources_;  // by node; declared last, as their threads use the above
};

/// Handles one line of o2work history: the start of an operation, or the end of one in `open`. False for any
/// other line.
bool take_history_line(const std::string& text, int node, TimePoint at, std::vector<HistoryOp>& ops,
                       std::map<int, size_t>& open);

}  // namespace o2lab
