// SPDX-License-Identifier: GPL-2.0-or-later
// A deterministic simulation of several nodes that run the membership protocol for one volume.
#pragma once

#include <deque>
#include <random>

#include "testing.h"

namespace o2member {

/// Delivers all messages and view changes to all nodes in one order, as a corosync process group does. Checks
/// the safety property at each step: a node may be unlinked only if it is dead or has not linked itself.
class SimulatedCluster {
 public:
  struct Node : MembershipActions {
    Node(SimulatedCluster& owner, uint32_t node_number) : cluster(owner), number(node_number) {}
    bool link(uint32_t node) override;
    bool unlink(uint32_t node) override;
    bool is_recovering_node(uint32_t node) override { return recovering.test(node); }
    bool send(const Message& message) override;
    void send_usage_query(uint64_t query_id) override;
    bool fence(uint32_t node, uint32_t request_id, Clock::time_point lost_at) override;

    SimulatedCluster& cluster;
    const uint32_t number;
    std::unique_ptr<MembershipProtocol> protocol;
    bool alive = true;                   ///< the machine is running
    bool reachable = true;               ///< corosync runs on the node and reaches the others
    bool watches_other_volumes = false;  ///< a watch runs on the node, but only for other volumes
    NodeSet links;                       ///< the links in configfs, which a crash clears
    NodeSet recovering;
    bool uses_volume() const { return alive && links.test(number); }
  };

  SimulatedCluster(uint32_t nodes, uint32_t seed,
                   const MembershipProtocol::Timeouts& timeouts = {.rejoin = Milliseconds(0),
                                                                   .startup = Milliseconds(1000)});

  Node& node(uint32_t number) { return *nodes_.at(number); }
  /// Starts the node's watch, or restarts it after kill_watch().
  void start(uint32_t number);
  /// Starts a watch on the node that does not handle this volume.
  void start_for_other_volumes(uint32_t number);
  /// Unmounts, removes the node's links and leaves the group cleanly.
  void leave(uint32_t number);
  void kill_watch(uint32_t number);
  /// Cuts the node's power.
  void crash(uint32_t number);
  /// Partitions the node away. Its machine keeps running and using the volume.
  void isolate(uint32_t number);
  void power_on(uint32_t number);
  /// Returns whether another running watch has the node linked.
  bool is_linked_by_others(uint32_t number) const;

  /// Delivers the next event, or advances the time if none is queued. Returns false if the cluster is idle.
  bool step();
  void settle();
  void advance_time(Milliseconds time);

  bool sometimes_busy = false;  ///< send() fails at random, like a busy corosync
  bool fencing_works = true;
  uint32_t cannot_fence = 0;  ///< the node whose fence commands always fail
  bool quorate = true;
  std::vector<std::string> log;
  std::string log_text() const { return joined(log) + " "; }
  std::mt19937 random;

 private:
  struct Event {
    bool is_view_change = false;
    NodeSet members{}, joined{}, left{}, lost{};
    uint32_t from = 0;
    Message message{};
  };
  /// A usage query or its reply. These are not ordered relative to the events of the volume's group.
  struct UsageQuery {
    bool is_reply;
    uint32_t from, to;
    uint64_t number;
  };
  struct Fence {
    uint32_t by, node, request_id;
    int steps;
  };
  void queue_view_change(const NodeSet& joined, const NodeSet& left, const NodeSet& lost);
  void deliver(const Event& event);
  void run_fences();
  void broadcast_query(bool is_reply, uint32_t from, uint64_t number);
  void deliver_query();

  const MembershipProtocol::Timeouts timeouts_;
  std::vector<std::unique_ptr<Node>> nodes_;  // [0] is not used
  NodeSet group_;
  std::deque<Event> queue_;
  std::vector<Fence> fences_;
  std::vector<UsageQuery> queries_;
  Clock::time_point now_{};
  uint64_t sessions_ = 0;
};

}  // namespace o2member
