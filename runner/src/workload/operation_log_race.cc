// SPDX-License-Identifier: GPL-2.0-or-later
#include "workload/operation_log_race.h"

#include <fmt/format.h>

#include <algorithm>

namespace o2lab {

namespace {

using Kind = HistoryViolation::Kind;

/// A version of such a block: the how-manieth write of which thread (history_raced_version() of o2work).
struct Write {
  int64_t version = 0;
  int64_t count() const { return version >> 12; }
  int64_t writer() const { return version & 0xfff; }
  int node() const { return static_cast<int>(writer() >> 4); }
  std::string text() const {
    return version == 0 ? "the block as it was made"
                        : fmt::format("write {} of node{} thread {}", count(), node(), (writer() & 15) + 1);
  }
};

/// What one thread knows of one block.
class Knowledge {
 public:
  /// Another write is there now. False if this thread knew that it had been replaced.
  bool take(Write now) {
    if (now.version == last_.version) return true;
    int64_t& gone = replaced_[last_.writer()];
    gone = std::max(gone, last_.count());
    last_ = now;
    const auto known = replaced_.find(now.writer());
    return known == replaced_.end() || now.count() > known->second;
  }

 private:
  Write last_;
  std::map<int64_t, int64_t> replaced_;  ///< by writer: its last write that is known to be replaced
};

}  // namespace

void check_races(const std::vector<HistoryOp>& ops, const std::map<int, HistoryState>& states,
                 const std::set<int>& broken_off, std::vector<HistoryViolation>& out) {
  std::map<std::string, std::map<std::pair<int, int>, Knowledge>> blocks;  // by object, then node and thread
  std::map<int64_t, int64_t> begun;                                        // by writer
  for (const HistoryOp& op : ops)
    if (op.kind.starts_with("race_") && op.version >= 0) {
      int64_t& last = begun[Write{op.version}.writer()];
      last = std::max(last, Write{op.version}.count());
    }
  const auto was_written = [&](Write write) {
    const auto known = begun.find(write.writer());
    const int64_t heard = known == begun.end() ? 0 : known->second;
    return write.count() <= heard + (broken_off.count(write.node()) > 0 ? kUnheard : 0);
  };
  for (const HistoryOp& op : ops) {
    if (!op.kind.starts_with("race_") || !op.ok()) continue;
    const bool reads = op.version < 0;
    const Write write{reads ? op.seen : op.version};
    if (write.version < 0) {
      // A power cut may tear the write that it interrupts.
      if (broken_off.empty()) out.push_back({Kind::changed_data, op.text() + " read half a write"});
      continue;
    }
    if (!was_written(write))
      out.push_back(
          {Kind::changed_data, fmt::format("{} read {}, which nobody made", op.text(), write.text())});
    if (!blocks[op.object][{op.node, op.thread}].take(write))
      out.push_back(
          {Kind::stale_read, fmt::format("{} read {}, which it had seen replaced", op.text(), write.text())});
  }
  for (const auto& [object, threads] : blocks)
    for (const auto& [reader, state] : states) {
      const auto found = state.find(object);
      const Write write{found == state.end() ? -1 : found->second};
      if (write.version < 0) {
        if (broken_off.empty())
          out.push_back({Kind::changed_data, fmt::format("{} is torn as node{} reads it", object, reader)});
        continue;
      }
      if (!was_written(write))
        out.push_back({Kind::changed_data, fmt::format("{} has {} as node{} reads it, which nobody made",
                                                       object, write.text(), reader)});
      for (const auto& [thread, knowledge] : threads)
        // What a dead node had seen may have been in its memory only.
        if (broken_off.count(thread.first) == 0 && !Knowledge(knowledge).take(write))
          out.push_back({Kind::lost_write,
                         fmt::format("{} has {} as node{} reads it, which node{} thread {} had seen replaced",
                                     object, write.text(), reader, thread.first, thread.second)});
    }
}

}  // namespace o2lab
