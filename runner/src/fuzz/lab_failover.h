// SPDX-License-Identifier: GPL-2.0-or-later
// The lab's part of the failovers in the fuzzer's programs: it kills and boots nodes, and slows the replay
// down.
#pragma once

#include <span>

#include "caseapi/lab.h"
#include "fuzz/calls.h"

namespace o2lab {

class LabFailover {
 public:
  explicit LabFailover(Lab& lab) : lab_(lab) {}

  /// Starts the heartbeat of the first disk on these nodes, and waits until all nodes are connected.
  void start_heartbeat(const std::vector<Node*>& nodes);

  /// Keeps the nodes that `calls` kill from writing committed metadata in place after 30 s.
  void prepare_victims(std::span<const FuzzCall> calls);
  /// Holds the writes of the victims, so that they cannot give up a lock with changes, and delays those of
  /// the other nodes in `mounted`.
  void slow_disks(const NodeSet& victims, const NodeSet& mounted);
  /// Ignores a node that it has killed already.
  void kill(const NodeSet& victims);
  bool has_killed(int node) const { return dead_.contains(node); }
  /// On o2cb, the survivor `first` learns of the deaths before the others. In user mode, nobody does without
  /// this call.
  void announce_deaths(const NodeSet& victims, int first);
  /// Waits until a survivor begins a replay. If none does, the calls that wait for it will show that.
  void await_replay();
  /// Gives the latest calls the time to overtake the replay, and then heals the disks.
  void end_slow_replay();
  void heal_disks() { disk_faults_.clear(); }
  /// With `waits_for_survivors`, the survivors first notice the deaths. On fs/dlm they always do.
  void boot_dead_nodes(bool waits_for_survivors);
  /// Call this when all nodes are booted by other means.
  void forget_deaths() { dead_.clear(); }

 private:
  void change_links(const std::vector<Node*>& nodes, const NodeSet& members, bool are_up);

  Lab& lab_;
  NodeSet dead_;
  std::map<int, Undo> disk_faults_;  ///< by node
  size_t events_before_death_ = 0;
};

}  // namespace o2lab
