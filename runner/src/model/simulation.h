// SPDX-License-Identifier: GPL-2.0-or-later
// One possible course of an o2cb cluster under faults. The rules are deterministic. Whatever they leave open,
// such as timer slack and TCP's retransmissions, is drawn from a seed.
#pragma once

#include "base/seeded_random.h"
#include "model/observation.h"
#include "model/simulated_node.h"

namespace o2lab::model {

class Simulation {
 public:
  /// Starts with a healthy cluster: all nodes are live in all regions, and connected.
  Simulation(ClusterShape shape, uint64_t seed);

  /// Runs the changes of `step` until its length has passed, and returns what the nodes have decided. The
  /// heartbeats keep the phase of those in `step`. `lag` is the maximum delay that the host adds to an event.
  std::vector<Observation> run(const StepRecord& step, uint64_t seed, Duration lag);

  const SimulatedNode& node(int number) const { return nodes_.at(number); }

 private:
  struct ActiveFault {
    Change change;
    Duration began = 0s;
    std::array<PerNode<std::optional<Block>>, kMaxRegions> stale_blocks = {};
  };

  // simulation.cc: time and chance
  void redraw_hidden_state(SimulatedNode& node);
  void advance_to(Duration time);
  void fire(SimulatedNode& node, Timer timer, int index);
  void start_timer(SimulatedNode& node, Timer timer, int index, Duration timeout);
  void start_timer_unless_pending(SimulatedNode& node, Timer timer, int index, Duration timeout);
  Duration up_to(Duration max);
  /// Returns `percent` of `max` if it is set, and otherwise up_to(max).
  Duration part_of(Duration max, std::optional<int64_t> percent);
  /// Returns true now and then, and only on a lagging host.
  bool loses_narrow_race();
  void observe(const Subject& subject, int value);
  void log(const SimulatedNode& node, LogMessage message);
  void observe_final_state(const SimulatedNode& node);

  // simulation_actions.cc
  void apply(const Change& change);
  void apply_to_running_node(SimulatedNode& node, const Change& change);
  void apply_to_region(SimulatedNode& node, int region, const Change& change);
  void change_setting(SimulatedNode& node, const Action& action);
  void power_on(SimulatedNode& node);
  void power_off(SimulatedNode& node);
  void fence(SimulatedNode& node, FenceCause cause);

  // simulation_disk.cc
  ActiveFault* disk_fault(const SimulatedNode& node, int region, Verb verb, bool is_write);
  void schedule_io(SimulatedNode& node, int region);
  std::optional<PerNode<Block>> read_blocks(SimulatedNode& node, int region);
  bool write_block(SimulatedNode& node, int region, Block block);

  // simulation_heartbeat.cc
  void start_region(SimulatedNode& node, int region);
  void finish_start_read(SimulatedNode& node, int region);
  void report_start(const SimulatedNode& node, int region, bool has_succeeded);
  void stop_region(SimulatedNode& node, int region, bool announces);
  int next_sequence(SimulatedNode& node, int region);
  void align_heartbeat(SimulatedNode& node, int region);
  void begin_heartbeat(SimulatedNode& node, int region);
  void finish_heartbeat_io(SimulatedNode& node, int region);
  void sample_block(SimulatedNode& node, int region, int peer, const Block& block);
  void end_heartbeat(SimulatedNode& node, int region, bool has_failed);
  void set_member(SimulatedNode& node, int region, int peer, bool is_live);

  // simulation_write_timeout.cc
  void arm_write_timeout(SimulatedNode& node, int region);
  void expire_write_timeout(SimulatedNode& node, int region);
  void negotiate(SimulatedNode& node, int region);
  void send_negotiation_messages(SimulatedNode& node, int region);
  void receive_negotiation_message(SimulatedNode& node, int peer, const Segment& segment);

  // simulation_o2net.cc
  bool has_higher_number(int one, int other) const {
    return shape_.numbers.number_of(one) > shape_.numbers.number_of(other);
  }
  void schedule_connect(SimulatedNode& node, int peer);
  void connect(SimulatedNode& node, int peer);
  void accept(SimulatedNode& node, int peer, int socket);
  void check_handshake(SimulatedNode& node, int peer);
  void close(SimulatedNode& node, int peer, bool is_error);
  void release_peer(SimulatedNode& node, int peer);
  void receive(SimulatedNode& node, int peer, const Segment& segment);
  void restart_idle_timer(SimulatedNode& node, int peer);
  void expire_idle_timer(SimulatedNode& node, int peer);

  // simulation_tcp.cc
  const Action* link_fault(int from, int to) const;
  bool has_link_fault(int from, int to, Verb verb) const;
  void send(SimulatedNode& node, int peer, const Segment& segment);
  bool transmit(SimulatedNode& node, int peer, BlockedSocket& socket);
  void retransmit(SimulatedNode& node, int peer);
  void set_retransmit_timer(SimulatedNode& node, int peer);
  void deliver(int from, int to, const Segment& segment);
  void end_silence(int one, int other, Duration began);
  Duration retransmission_delay(const PeerState& peer, const BlockedSocket& socket);
  void schedule_retransmissions();

  // simulation_quorum.cc
  void quorum_sees_member(SimulatedNode& node, int peer, bool is_live);
  void quorum_sees_connection(SimulatedNode& node, int peer, bool is_working);
  void expire_quorum_delay(SimulatedNode& node, int peer);
  void stop_awaiting(SimulatedNode& node, int peer);
  void make_quorum_decision(SimulatedNode& node);

  ClusterShape shape_;
  PerNode<SimulatedNode> nodes_ = {};
  std::array<PerNode<Block>, kMaxRegions> disk_ = {};
  std::vector<ActiveFault> faults_;
  Duration now_ = 0s;
  int last_unique_number_ = 1;  ///< for boots, sockets, generations and sequence numbers

  // Valid during run().
  SeededRandom random_;
  const StepRecord* step_ = nullptr;
  Duration step_began_ = 0s, lag_ = 0s;
  bool has_quorum_fixes_ = false, has_membership_series_ = false, has_log_messages_ = false;
  bool arms_when_steady_ = false, verifies_own_checksum_ = false, lost_write_is_failure_ = false;
  PerNode<std::optional<int64_t>> slack_percent_ = {};
  std::optional<int64_t> keepalive_phase_percent_, retransmission_percent_;
  std::vector<Observation> observations_;
};

}  // namespace o2lab::model
