// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the recorded operations of a multi-node workload for lost writes, stale reads and broken locking.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"

namespace o2lab {

/// One operation of a workload (o2work history), as reported by its node.
struct HistoryOp {
  int node = 0;
  int thread = 0;      ///< thread number on the node, from 1; a thread runs one operation at a time
  int64_t number = 0;  ///< sequence number within the thread, from 1
  /// The type of operation:
  /// - append, write_buffered, write_direct, write_mapped, read_…, rename
  /// - count: increments the shared counter under an exclusive lock
  /// - compare: reads the counter and the board under a shared lock
  /// - set, set_synced: changes an inode attribute, such as mode-N-T
  /// - look: reads an attribute that any thread has set
  /// - race_buffered, race_direct, race_read: accesses a block that all threads write without a lock
  std::string kind;
  /// The object that is accessed. Only thread T of node N writes append-N-T, region-N-T-B or name-N-T. All
  /// threads write counter and race-B.
  std::string object;
  /// The version of the object that the operation wrote. It is -1 for a read, and for an unfinished increment
  /// of the counter.
  int64_t version = -1;
  TimePoint begun;                 ///< host time at which the node reported the start of the operation
  std::optional<TimePoint> ended;  ///< host time at which the node reported the end; empty if it never did
  std::string result;              ///< "ok" or the name of the errno
  /// The version of the object that the operation read. For the kind "count", it is the value of the counter
  /// under the lock.
  int64_t seen = -1;
  /// For the kinds "count" and "compare", this is the value of the "board", a second copy of the counter that
  /// the previous lock holder wrote. For the kind "look", this is the version that was known to exist before
  /// the read.
  int64_t board = -1;
  bool ok() const { return ended && result == "ok"; }
  /// Describes the operation, such as "node1 thread 2 operation 17 (count counter)".
  std::string text() const;
};

/// The version of each object of the workload as one node reads it. The version is -1 if the object contains
/// a partial (torn) write.
using HistoryState = std::map<std::string, int64_t>;

/// A violation of a file system guarantee, found in the recorded operations.
struct HistoryViolation {
  enum class Kind {
    lost_write,    ///< a write was acknowledged, but its data is missing
    changed_data,  ///< an object has a partial write, or a version that was never written
    lock_twice,    ///< two threads held the lock at once, or the update of one holder was lost
    stale_read,    ///< a read returned an older version than one that was already durable
    failed,        ///< an operation returned an error
  };
  Kind kind = Kind::failed;
  std::string text;  ///< description that names the operation and the node
};
const char* name_of(HistoryViolation::Kind kind);

/// Checks the recorded operations, and the final state that each node reads (`states`, by node number),
/// against the guarantees of the operations. This is a pure function. An operation without an end may have
/// taken effect completely, partly or not at all.
/// The log of a node in `dead_nodes` may be incomplete: each of its threads may have started a few more
/// operations whose reports never reached the host.
/// The nodes need no common clock, because each object either belongs to one thread or has its versions
/// counted under one lock.
std::vector<HistoryViolation> check_history(const std::vector<HistoryOp>& ops,
                                            const std::map<int, HistoryState>& states,
                                            const std::set<int>& dead_nodes = {});

}  // namespace o2lab
