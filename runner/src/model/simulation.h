// SPDX-License-Identifier: GPL-2.0-or-later
// One possible course of an o2cb cluster under faults. The rules are deterministic. Whatever they leave open,
// such as timer slack and TCP's retransmissions, is drawn from a seed.
#pragma once

#include "base/seeded_random.h"
#include "model/node_state.h"
#include "model/observation.h"

namespace o2lab::model {

class Simulation {
 public:
  /// Starts with a healthy cluster: all nodes are live in all regions, and connected.
  Simulation(ClusterShape shape, uint64_t seed);

  /// Runs the changes of `step` until its length has passed, and returns what the nodes have decided. The
  /// heartbeats keep the phase of those in `step`. `lag` is the maximum delay that the host adds to an event.
  std::vector<Observation> run(const StepRecord& step, uint64_t seed, Duration lag);

  const NodeState& node(int number) const { return nodes_.at(number); }

 private:
  struct ActiveFault {
    Change change;
    Duration began = 0s;
    std::array<PerNode<std::optional<Block>>, kMaxRegions> stale_blocks = {};
  };

  // simulation.cc: time and chance
  void redraw_hidden_state(NodeState& node);
  void advance_to(Duration time);
  void fire(NodeState& node, Timer timer, int index);
  void start_timer(NodeState& node, Timer timer, int index, Duration timeout);
  void start_timer_unless_pending(NodeState& node, Timer timer, int index, Duration timeout);
  Duration up_to(Duration max);
  /// Returns true now and then, and only on a lagging host.
  bool loses_narrow_race();
  void observe(const Subject& subject, int value);
  void log(const NodeState& node, LogMessage message);
  void observe_final_state(const NodeState& node);

  // simulation_actions.cc
  void apply(const Change& change);
  void apply_to_running_node(NodeState& node, const Change& change);
  void apply_to_region(NodeState& node, int region, const Change& change);
  void change_setting(NodeState& node, const Action& action);
  void power_on(NodeState& node);
  void power_off(NodeState& node);
  void fence(NodeState& node, FenceCause cause);

  // simulation_disk.cc
  ActiveFault* disk_fault(const NodeState& node, int region, Verb verb, bool is_write);
  void schedule_io(NodeState& node, int region);
  std::optional<PerNode<Block>> read_blocks(NodeState& node, int region);
  bool write_block(NodeState& node, int region, Block block);

  // simulation_heartbeat.cc
  void start_region(NodeState& node, int region);
  void finish_start_read(NodeState& node, int region);
  void report_start(const NodeState& node, int region, bool has_succeeded);
  void stop_region(NodeState& node, int region, bool announces);
  int next_sequence(NodeState& node, int region);
  void align_heartbeat(NodeState& node, int region);
  void begin_heartbeat(NodeState& node, int region);
  void finish_heartbeat_io(NodeState& node, int region);
  void sample_block(NodeState& node, int region, int peer, const Block& block);
  void end_heartbeat(NodeState& node, int region, bool has_failed);
  void set_member(NodeState& node, int region, int peer, bool is_live);

  // simulation_write_timeout.cc
  void arm_write_timeout(NodeState& node, int region);
  void expire_write_timeout(NodeState& node, int region);
  void negotiate(NodeState& node, int region);
  void send_negotiation_messages(NodeState& node, int region);
  void receive_negotiation_message(NodeState& node, int peer, const Segment& segment);

  // simulation_o2net.cc
  void schedule_connect(NodeState& node, int peer);
  void connect(NodeState& node, int peer);
  void accept(NodeState& node, int peer, int socket);
  void check_handshake(NodeState& node, int peer);
  void close(NodeState& node, int peer, bool is_error);
  void release_peer(NodeState& node, int peer);
  void receive(NodeState& node, int peer, const Segment& segment);
  void restart_idle_timer(NodeState& node, int peer);
  void expire_idle_timer(NodeState& node, int peer);

  // simulation_tcp.cc
  const Action* link_fault(int from, int to) const;
  bool has_link_fault(int from, int to, Verb verb) const;
  void send(NodeState& node, int peer, const Segment& segment);
  bool transmit(NodeState& node, int peer, BlockedSocket& socket);
  void retransmit(NodeState& node, int peer);
  void set_retransmit_timer(NodeState& node, int peer);
  void deliver(int from, int to, const Segment& segment);
  void schedule_retransmissions();

  // simulation_quorum.cc
  void quorum_sees_member(NodeState& node, int peer, bool is_live);
  void quorum_sees_connection(NodeState& node, int peer, bool is_working);
  void expire_quorum_delay(NodeState& node, int peer);
  void stop_awaiting(NodeState& node, int peer);
  void make_quorum_decision(NodeState& node);

  ClusterShape shape_;
  PerNode<NodeState> nodes_ = {};
  std::array<PerNode<Block>, kMaxRegions> disk_ = {};
  std::vector<ActiveFault> faults_;
  Duration now_ = 0s;
  int last_unique_number_ = 1;  ///< for boots, sockets, generations and sequence numbers

  // Valid during run().
  SeededRandom random_;
  const StepRecord* step_ = nullptr;
  Duration step_began_ = 0s, lag_ = 0s;
  bool has_quorum_fixes_ = false, has_membership_series_ = false, has_log_messages_ = false;
  std::vector<Observation> observations_;
};

}  // namespace o2lab::model
