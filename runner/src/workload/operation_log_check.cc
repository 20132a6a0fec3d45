// SPDX-License-Identifier: GPL-2.0-or-later
#include "workload/operation_log_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "workload/operation_log_race.h"

namespace o2lab {

namespace {

using Kind = HistoryViolation::Kind;
using Violations = std::vector<HistoryViolation>;

bool is_attribute_read(const HistoryOp& op) {
  return op.kind == "look";
}

bool is_unlocked_block_access(const HistoryOp& op) {
  return op.kind.starts_with("race_");
}

/// The known state of an object that only one thread writes.
struct ObjectState {
  int64_t acked = 0;  ///< highest version that must survive, even if the writer dies
  int64_t begun = 0;  ///< highest version whose write has started
  /// The operation that proves that version `acked` is durable: a completed write, or a read by another node.
  const HistoryOp* last_acked = nullptr;
  bool open = false;       ///< true if the last write was started but never completed
  int64_t unreported = 0;  ///< number of further writes that a dead node may have made without reporting them
};

/// Returns the node number in an object name, such as 3 for "mode-3-1". Returns 0 for a name of another form.
int writer_node_of_object(const std::string& object) {
  int node = 0;
  const size_t dash = object.find('-');
  return dash != std::string::npos && std::sscanf(object.c_str() + dash, "-%d-", &node) == 1 ? node : 0;
}

std::map<std::string, ObjectState> single_writer_objects(const std::vector<HistoryOp>& ops,
                                                         const std::set<int>& dead_nodes) {
  std::map<std::string, ObjectState> out;
  for (const HistoryOp& op : ops) {
    if (op.version < 0 || op.kind == "count" || is_unlocked_block_access(op)) continue;
    ObjectState& object = out[op.object];
    object.begun = std::max(object.begun, op.version);
    if (!op.ended) object.open = true;
    if (dead_nodes.count(op.node) > 0) object.unreported = kMaxUnreportedOps;
    // An unsynced change may be lost when its node dies.
    const bool durable = op.kind != "set" || dead_nodes.count(op.node) == 0;
    if (!op.ok() || !durable || op.version < object.acked) continue;
    object.acked = op.version;
    object.last_acked = &op;
  }
  // A version that another node has seen is durable, because a node writes its changes out before others may
  // read them.
  for (const HistoryOp& op : ops) {
    const auto object = out.find(op.object);
    if (!is_attribute_read(op) || !op.ok() || object == out.end() ||
        op.node == writer_node_of_object(op.object) || op.seen <= object->second.acked)
      continue;
    object->second.acked = op.seen;
    object->second.last_acked = &op;
  }
  return out;
}

/// Explains why a version must have survived, such as "node1 thread 2 operation 17 (set mode-1-2) had made
/// version 5 safe".
std::string describe_why_version_is_durable(const ObjectState& object) {
  return fmt::format("{} had {} version {}{}", object.last_acked->text(),
                     is_attribute_read(*object.last_acked) ? "seen" : "made", object.acked,
                     is_attribute_read(*object.last_acked) ? "" : " safe");
}

void check_single_writer_states(const std::map<std::string, ObjectState>& objects, int reader,
                                const HistoryState& state, Violations& out) {
  for (const auto& [name, object] : objects) {
    if (object.last_acked == nullptr) continue;
    const auto found = state.find(name);
    if (found == state.end())
      out.push_back({Kind::lost_write, fmt::format("{} is not there as node{} sees it, after {}", name,
                                                   reader, object.last_acked->text())});
    else if (found->second < 0 && !object.open && object.unreported == 0)
      out.push_back({Kind::changed_data, fmt::format("{} is torn as node{} reads it, after {}", name, reader,
                                                     object.last_acked->text())});
    else if (found->second >= 0 && found->second < object.acked)
      out.push_back(
          {Kind::lost_write, fmt::format("{} has version {} as node{} reads it, but {}", name, found->second,
                                         reader, describe_why_version_is_durable(object))});
    else if (found->second > object.begun + object.unreported)
      out.push_back(
          {Kind::changed_data, fmt::format("{} has version {} as node{} reads it, which nobody wrote", name,
                                           found->second, reader)});
  }
}

/// Checks that a thread reads back its own last write. No other thread writes these objects.
void check_threads_read_own_writes(const std::vector<HistoryOp>& ops, Violations& out) {
  std::map<std::string, int64_t> last;
  for (const HistoryOp& op : ops) {
    if (op.object == "counter" || is_attribute_read(op) || is_unlocked_block_access(op)) continue;
    if (op.version >= 0)
      last[op.object] = op.version;
    else if (op.ok() && op.seen != last[op.object])
      out.push_back(
          {op.seen < 0 ? Kind::changed_data : Kind::stale_read,
           fmt::format("{} read version {} where it had written {}", op.text(), op.seen, last[op.object])});
  }
}

/// Checks that a thread never reads an older version than one that it has already seen or that the writer has
/// announced.
void check_attribute_reads_not_stale(const std::vector<HistoryOp>& ops,
                                     const std::map<std::string, ObjectState>& objects,
                                     const std::set<int>& dead_nodes, Violations& out) {
  std::map<std::pair<int, int>, HistoryState> seen;  // by node and thread
  for (const HistoryOp& op : ops) {
    if (!is_attribute_read(op) || !op.ok()) continue;
    int64_t& last = seen[{op.node, op.thread}][op.object];
    const int64_t known = std::max(last, op.board);
    last = std::max(last, op.seen);
    const auto object = objects.find(op.object);
    const bool writer_died = dead_nodes.count(writer_node_of_object(op.object)) > 0;
    const int64_t durable = object == objects.end() ? 0 : object->second.acked;
    const int64_t wanted = writer_died ? std::min(known, durable) : known;
    if (op.seen < 0 && !writer_died)
      out.push_back({Kind::changed_data, fmt::format("{} found half a version", op.text())});
    else if (op.seen < wanted)
      out.push_back({Kind::stale_read,
                     fmt::format("{} saw version {} when version {} was there", op.text(), op.seen, wanted)});
    else if (object != objects.end() && op.seen > object->second.begun + object->second.unreported)
      out.push_back(
          {Kind::changed_data, fmt::format("{} saw version {}, which nobody wrote", op.text(), op.seen)});
  }
}

/// Checks that each lock holder increments the counter by one. A node that died may have incremented it
/// without reporting.
void check_shared_counter_increments(const std::vector<HistoryOp>& ops,
                                     const std::map<int, HistoryState>& states,
                                     const std::set<int>& dead_nodes, Violations& out) {
  std::map<int64_t, const HistoryOp*> by_value;
  std::map<std::pair<int, int>, const HistoryOp*> last;  // by node and thread
  // A failed increment of the counter may still have taken effect. The failure itself is reported separately.
  int64_t unreported = std::count_if(ops.begin(), ops.end(),
                                     [](const HistoryOp& op) { return op.kind == "count" && !op.ok(); });
  std::set<std::pair<int, int>> dead_threads;
  for (const HistoryOp& op : ops)
    if (dead_nodes.count(op.node) > 0) dead_threads.emplace(op.node, op.thread);
  unreported += kMaxUnreportedOps * static_cast<int64_t>(dead_threads.size());
  const auto check_board = [&](const HistoryOp& op) {
    // A node that died may have updated the "board" (the second copy of the counter), completely or in part.
    if (op.board != op.seen && (unreported == 0 || (op.board != op.seen + 1 && op.board != -1)))
      out.push_back(
          {op.board < op.seen ? Kind::stale_read : Kind::changed_data,
           fmt::format("{} found the counter at {} and the board at {}", op.text(), op.seen, op.board)});
  };
  for (const HistoryOp& op : ops) {
    if (op.kind == "compare" && op.ok()) check_board(op);
    if (op.kind != "count" || !op.ok()) continue;
    const auto [other, added] = by_value.try_emplace(op.version, &op);
    if (!added)
      out.push_back(
          {Kind::lock_twice,
           fmt::format(
               "{} and {} both counted to {}: both held the lock, or the work of the first was undone",
               other->second->text(), op.text(), op.version)});
    const HistoryOp*& before = last[{op.node, op.thread}];
    if (before != nullptr && op.version < before->version)
      out.push_back({Kind::lost_write, fmt::format("{} counted to {} after {} had counted to {}", op.text(),
                                                   op.version, before->text(), before->version)});
    before = &op;
    check_board(op);
  }
  int64_t skipped = 0;
  int64_t expected = 1;
  for (const auto& [value, op] : by_value) {
    skipped += value - expected;
    expected = value + 1;
  }
  if (skipped > unreported)
    out.push_back(
        {Kind::changed_data,
         fmt::format(
             "the counter went up {} times without anybody counting, {} at most may have done so unheard",
             skipped, unreported)});
  if (by_value.empty()) return;
  const HistoryOp& highest = *by_value.rbegin()->second;
  for (const auto& [reader, state] : states) {
    const auto found = state.find("counter");
    const int64_t value = found == state.end() ? -1 : found->second;
    if (value < highest.version && (value >= 0 || unreported == 0))
      out.push_back(
          {Kind::lost_write, fmt::format("the counter is at {} as node{} reads it, but {} had counted to {}",
                                         value, reader, highest.text(), highest.version)});
    if (value > highest.version + unreported)
      out.push_back(
          {Kind::changed_data,
           fmt::format("the counter is at {} as node{} reads it, which nobody counted to", value, reader)});
  }
}

}  // namespace

std::string HistoryOp::text() const {
  return fmt::format("node{} thread {} operation {} ({} {})", node, thread, number, kind, object);
}

const char* name_of(Kind kind) {
  switch (kind) {
    case Kind::lost_write:
      return "lost acknowledged write";
    case Kind::changed_data:
      return "changed data";
    case Kind::lock_twice:
      return "lock held twice";
    case Kind::stale_read:
      return "stale read";
    case Kind::failed:
      break;
  }
  return "failed operation";
}

std::vector<HistoryViolation> check_history(const std::vector<HistoryOp>& ops,
                                            const std::map<int, HistoryState>& states,
                                            const std::set<int>& dead_nodes) {
  Violations out;
  for (const HistoryOp& op : ops)
    if (op.ended && op.result != "ok")
      out.push_back({Kind::failed, fmt::format("{} ended with {}", op.text(), op.result)});
  const std::map<std::string, ObjectState> objects = single_writer_objects(ops, dead_nodes);
  for (const auto& [reader, state] : states) check_single_writer_states(objects, reader, state, out);
  check_threads_read_own_writes(ops, out);
  check_attribute_reads_not_stale(ops, objects, dead_nodes, out);
  check_unlocked_block_accesses(ops, states, dead_nodes, out);
  check_shared_counter_increments(ops, states, dead_nodes, out);
  for (auto state = states.begin(); state != states.end(); ++state)
    for (const auto& [object, version] : states.begin()->second) {
      const auto other = state->second.find(object);
      if (other != state->second.end() && other->second == version) continue;
      out.push_back(
          {Kind::stale_read,
           fmt::format("{} has version {} on node{} and {} on node{}", object, version, states.begin()->first,
                       other == state->second.end() ? "none" : std::to_string(other->second), state->first)});
    }
  return out;
}

}  // namespace o2lab
