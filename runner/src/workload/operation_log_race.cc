// SPDX-License-Identifier: GPL-2.0-or-later
#include "workload/operation_log_race.h"

#include <fmt/format.h>

#include <algorithm>

namespace o2lab {

namespace {

using Kind = HistoryViolation::Kind;

/// One write to a block that all threads write without a lock. The version number in the block encodes the
/// writing thread and that thread's write count (history_raced_version() in o2work).
struct ContendedBlockWrite {
  int64_t version = 0;
  int64_t count() const { return version >> 12; }
  int64_t writer() const { return version & 0xfff; }
  int node() const { return static_cast<int>(writer() >> 4); }
  std::string text() const {
    return version == 0 ? "the block as it was made"
                        : fmt::format("write {} of node{} thread {}", count(), node(), (writer() & 15) + 1);
  }
};

/// The writes to one block that one thread has observed.
class ObservedWrites {
 public:
  /// Records that the thread has read the write `now` from the block. Returns false if the thread had already
  /// seen a later write overwrite `now`, which is a stale read.
  bool observe(ContendedBlockWrite now) {
    if (now.version == last_.version) return true;
    int64_t& last_replaced = replaced_[last_.writer()];
    last_replaced = std::max(last_replaced, last_.count());
    last_ = now;
    const auto known = replaced_.find(now.writer());
    return known == replaced_.end() || now.count() > known->second;
  }

 private:
  ContendedBlockWrite last_;
  /// for each writing thread, its latest write that is known to have been overwritten
  std::map<int64_t, int64_t> replaced_;
};

}  // namespace

void check_unlocked_block_accesses(const std::vector<HistoryOp>& ops,
                                   const std::map<int, HistoryState>& states, const std::set<int>& dead_nodes,
                                   std::vector<HistoryViolation>& out) {
  std::map<std::string, std::map<std::pair<int, int>, ObservedWrites>>
      blocks;                        // by object, then node and thread
  std::map<int64_t, int64_t> begun;  // by writer
  for (const HistoryOp& op : ops)
    if (op.kind.starts_with("race_") && op.version >= 0) {
      int64_t& last = begun[ContendedBlockWrite{op.version}.writer()];
      last = std::max(last, ContendedBlockWrite{op.version}.count());
    }
  const auto was_written = [&](ContendedBlockWrite write) {
    const auto known = begun.find(write.writer());
    const int64_t reported = known == begun.end() ? 0 : known->second;
    return write.count() <= reported + (dead_nodes.count(write.node()) > 0 ? kMaxUnreportedOps : 0);
  };
  for (const HistoryOp& op : ops) {
    if (!op.kind.starts_with("race_") || !op.ok()) continue;
    const bool reads = op.version < 0;
    const ContendedBlockWrite write{reads ? op.seen : op.version};
    if (write.version < 0) {
      // A power cut may tear the write that it interrupts.
      if (dead_nodes.empty()) out.push_back({Kind::changed_data, op.text() + " read half a write"});
      continue;
    }
    if (!was_written(write))
      out.push_back(
          {Kind::changed_data, fmt::format("{} read {}, which nobody made", op.text(), write.text())});
    if (!blocks[op.object][{op.node, op.thread}].observe(write))
      out.push_back(
          {Kind::stale_read, fmt::format("{} read {}, which it had seen replaced", op.text(), write.text())});
  }
  for (const auto& [object, threads] : blocks)
    for (const auto& [reader, state] : states) {
      const auto found = state.find(object);
      const ContendedBlockWrite write{found == state.end() ? -1 : found->second};
      if (write.version < 0) {
        if (dead_nodes.empty())
          out.push_back({Kind::changed_data, fmt::format("{} is torn as node{} reads it", object, reader)});
        continue;
      }
      if (!was_written(write))
        out.push_back({Kind::changed_data, fmt::format("{} has {} as node{} reads it, which nobody made",
                                                       object, write.text(), reader)});
      for (const auto& [thread, observed] : threads)
        // A dead node may have seen a write that existed only in its own page cache.
        if (dead_nodes.count(thread.first) == 0 && !ObservedWrites(observed).observe(write))
          out.push_back({Kind::lost_write,
                         fmt::format("{} has {} as node{} reads it, which node{} thread {} had seen replaced",
                                     object, write.text(), reader, thread.first, thread.second)});
    }
}

}  // namespace o2lab
