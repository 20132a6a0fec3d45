// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/lab_failover.h"

#include "fuzz/executors.h"

namespace o2lab {

namespace {

/// Giving up a lock with changes, and a replay, each take several writes in a row.
constexpr Duration kSlowWriteDelay = 500ms;
/// The time in which the lock requests of new calls reach their masters. No result depends on it.
constexpr Duration kRequestTime = 500ms;
/// A GFS2 node that finds a journal busy looks at it again after a second. The replay must outlast that.
constexpr Duration kSlowReplayTime = 3s;
/// A node whose heartbeat reads stall declares a death that much later. With a lower threshold, it would miss
/// too many of its own heartbeats.
constexpr unsigned kMinThresholdForStall = 12;
constexpr Duration kHeartbeatStall = 6s;

bool begins_replay(const Event& event) {
  return line_of(0, "Begin replay journal")(event) || line_of(0, "Looking at journal")(event);
}

}  // namespace

void LabFailover::start_heartbeat(const std::vector<Node*>& nodes) {
  on_each(nodes, [&](Node& node) { lab_.o2cb().start_heartbeat(node, 0); });
  const Deadline deadline = Deadline::in(lab_.topology().dead_latest() + 20s);
  lab_.o2cb().wait_live(lab_.nodes(), numbers_of(lab_.nodes()), deadline);
  lab_.o2cb().wait_connected(lab_.nodes(), numbers_of(lab_.nodes()), deadline);
}

void LabFailover::prepare_victims(std::span<const FuzzCall> calls) {
  NodeSet victims;
  for (const FuzzCall& call : calls)
    if (call.operation.kind == Op::kill && call.operation.argument != fuzz_return::kAfterRecovery)
      victims.insert(call.operation.node);
  on_each(lab_.nodes(victims), [](Node& node) { node.sh("echo 0 >/proc/sys/vm/dirty_writeback_centisecs"); });
}

void LabFailover::slow_disks(const NodeSet& victims, const NodeSet& mounted) {
  for (const int node : mounted) {
    const DiskFault fault = victims.contains(node) ? disk_hang() : disk_delay(kSlowWriteDelay);
    disk_faults_.try_emplace(
        node, lab_.fault_disk(lab_.node(node), fault.writes().of_volume(kFuzzDisk)).may_miss());
  }
}

void LabFailover::kill(const NodeSet& victims) {
  std::vector<Node*> nodes = lab_.nodes(victims);
  std::erase_if(nodes, [&](const Node* node) { return has_killed(node->number()); });
  if (nodes.empty()) return;
  if (!disk_faults_.empty()) lab_.let_pass("calls wait for locks", kRequestTime);
  events_before_death_ = lab_.events().position();
  lab_.kill(nodes);
  dead_.insert(victims.begin(), victims.end());
  for (const int node : victims) disk_faults_.erase(node);  // the held writes of a dead node are lost
}

void LabFailover::change_links(const std::vector<Node*>& nodes, const NodeSet& members, bool are_up) {
  on_each(nodes, [&](Node& node) {
    UserRegion region = lab_.region(node, lab_.o2cb().uuid());
    for (const int member : members)
      if (const std::string result = are_up ? region.link(member) : region.unlink(member);
          !result.starts_with("ok"))
        fail(ErrorKind::check, "{} cannot change its link to node{}: {}", node.name(), member, result);
  });
}

void LabFailover::announce_deaths(const NodeSet& victims, int first) {
  if (!lab_.has_o2cb()) return;
  std::vector<Node*> others = lab_.survivors();
  const bool has_first = std::erase_if(others, [&](const Node* node) { return node->number() == first; }) > 0;
  if (!lab_.has_disk_heartbeat()) {
    lab_.let_pass("calls wait for the dead", kRequestTime);
    if (has_first) change_links({&lab_.node(first)}, victims, false);
    return change_links(others, victims, false);
  }
  if (!has_first || others.empty() || lab_.topology().dead_threshold < kMinThresholdForStall) return;
  const Undo stall = lab_.fault_disk(others, disk_hang().reads().to_heartbeat()).may_miss();
  lab_.let_pass(fmt::format("only node{} counts the missing heartbeats", first), kHeartbeatStall);
}

void LabFailover::await_replay() {
  const Duration limit = lab_.stack().bounds().dead_latest + 30s;
  const TimePoint give_up_at = Clock::now() + limit;
  std::vector<Event> replays;
  size_t position = events_before_death_;
  lab_.wait_until("a survivor to begin a replay", 2 * limit, [&] {
    const size_t from = std::exchange(position, lab_.events().position());
    replays = lab_.events().since(from, begins_replay);
    return PredicateResult{!replays.empty() || Clock::now() >= give_up_at, "none has"};
  });
  if (!replays.empty()) lab_.step(fmt::format("node{} replays a journal", replays.front().node));
}

void LabFailover::end_slow_replay() {
  lab_.let_pass("the replay is slow", kSlowReplayTime);
  heal_disks();
}

void LabFailover::boot_dead_nodes(bool waits_for_survivors) {
  if (dead_.empty()) return;
  const std::vector<Node*> survivors = lab_.survivors(), nodes = lab_.nodes(dead_);
  if (lab_.has_o2cb() && waits_for_survivors && !survivors.empty())
    lab_.o2cb().wait_live(survivors, numbers_of(survivors),
                          Deadline::in(lab_.stack().bounds().dead_latest + 60s));
  for (const Node* node : nodes) lab_.stack().wait_may_boot(*node);
  lab_.cluster().boot(nodes);
  lab_.stack().configure(nodes);
  if (lab_.has_o2cb() && !lab_.has_disk_heartbeat()) change_links(survivors, dead_, true);
  if (lab_.has_o2cb()) start_heartbeat(nodes);
  dead_.clear();
}

}  // namespace o2lab
