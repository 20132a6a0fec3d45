// SPDX-License-Identifier: GPL-2.0-or-later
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
  int thread = 0;      ///< of that node, from 1; runs one operation at a time
  int64_t number = 0;  ///< of that thread, from 1
  /// append, write_buffered, write_direct, write_mapped, read_…, rename, count; set, set_synced: a fact such
  /// as mode-N-T; look: at a fact of any thread; compare: counter and board under a shared lock;
  /// race_buffered, race_direct, race_read: a block that all write without a lock
  std::string kind;
  std::string
      object;  ///< append-N-T, region-N-T-B, name-N-T…: written by that thread only; counter, race-B: by all
  int64_t version = -1;            ///< written; -1 for a read, and for a count that has not ended
  TimePoint begun;                 ///< host time when its start was reported
  std::optional<TimePoint> ended;  ///< empty: its end was never reported
  std::string result;              ///< "ok" or the name of the errno
  int64_t seen = -1;               ///< version read; for a count: the counter under the lock
  /// count, compare: what the previous holder had left on the board; look: the version that was there before
  int64_t board = -1;
  bool ok() const { return ended && result == "ok"; }
  /// "node1 thread 2 operation 17 (count counter)"
  std::string text() const;
};

/// Version of each object as one node reads it; -1: incomplete.
using HistoryState = std::map<std::string, int64_t>;

/// A guarantee that a history breaks.
struct HistoryViolation {
  enum class Kind {
    lost_write,    ///< acknowledged, but missing
    changed_data,  ///< torn, or a version that was never written
    lock_twice,    ///< two holders at once, or the work of one was undone
    stale_read,    ///< older than what the previous operation had made safe
    failed,        ///< an operation failed that must not
  };
  Kind kind = Kind::failed;
  std::string text;  ///< names operation and node
};
const char* name_of(HistoryViolation::Kind kind);

/// Checks a history, and what each node (by number) reads of it in the end, against the guarantees of the
/// operations. Uses only its arguments. An operation without an end may have been done completely, partly or
/// not at all.
///
/// The reports of a node that died (`broken_off`) end earlier than its work: each of its threads may have
/// started a few more operations that the host never heard of.
///
/// The nodes need no common clock: an object belongs to one thread, or its versions are counted under one
/// lock.
std::vector<HistoryViolation> check_history(const std::vector<HistoryOp>& ops,
                                            const std::map<int, HistoryState>& states,
                                            const std::set<int>& broken_off = {});

}  // namespace o2lab
