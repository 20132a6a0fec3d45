// SPDX-License-Identifier: GPL-2.0-or-later
#include "simulated_cluster.h"

namespace o2member {

bool SimulatedCluster::Node::link(uint32_t node) {
  links.set(node);
  for (const auto& other : cluster.nodes_)
    EXPECT_TRUE(node != number || !other->uses_volume() || links.test(other->number))
        << number << " joins without linking node " << other->number
        << ", which uses the volume: " << cluster.log_text();
  cluster.log.push_back(std::to_string(number) + "+" + std::to_string(node));
  return true;
}

bool SimulatedCluster::Node::unlink(uint32_t node) {
  links.reset(node);
  cluster.log.push_back(std::to_string(number) + "-" + std::to_string(node));
  EXPECT_FALSE(cluster.node(node).uses_volume())
      << number << " unlinks node " << node << ", which uses the volume: " << cluster.log_text();
  EXPECT_NE(node, number);
  return true;
}

bool SimulatedCluster::Node::send(const Message& message) {
  if (cluster.sometimes_busy && cluster.random() % 4 == 0) return false;
  Message copy;
  const Message::Bytes bytes = message.encode();
  EXPECT_TRUE(Message::decode(bytes.data(), bytes.size(), copy));
  cluster.queue_.push_back({.from = number, .message = copy});
  return true;
}

void SimulatedCluster::Node::send_usage_query(uint64_t query_id) {
  cluster.broadcast_query(false, number, query_id);
}

bool SimulatedCluster::Node::fence(uint32_t node, uint32_t request_id, Clock::time_point /*missed*/) {
  cluster.log.push_back(std::to_string(number) + "!" + std::to_string(node));
  cluster.fences_.push_back({number, node, request_id, static_cast<int>(cluster.random() % 12)});
  return true;
}

SimulatedCluster::SimulatedCluster(uint32_t nodes, uint32_t seed,
                                   const MembershipProtocol::Timeouts& timeouts)
    : random(seed), timeouts_(timeouts) {
  for (uint32_t number = 0; number <= nodes; ++number)
    nodes_.push_back(std::make_unique<Node>(*this, number));
}

void SimulatedCluster::start(uint32_t number) {
  Node& target = node(number);
  target.protocol = std::make_unique<MembershipProtocol>(target, number, timeouts_);
  NodeSet configured;
  for (size_t other = 1; other < nodes_.size(); ++other) configured.set(other);
  target.protocol->start(target.links, configured, ++sessions_);
  target.protocol->on_quorum_change(quorate, now_);
  target.watches_other_volumes = false;
  target.reachable = true;
  log.push_back("start " + std::to_string(number));
  group_.set(number);
  queue_view_change(set_of({number}), {}, {});
}

void SimulatedCluster::start_for_other_volumes(uint32_t number) {
  node(number).watches_other_volumes = true;
  log.push_back("elsewhere " + std::to_string(number));
}

void SimulatedCluster::queue_view_change(const NodeSet& joined, const NodeSet& left, const NodeSet& lost) {
  queue_.push_back({.is_view_change = true, .members = group_, .joined = joined, .left = left, .lost = lost});
}

void SimulatedCluster::leave(uint32_t number) {
  Node& target = node(number);
  log.push_back("leave " + std::to_string(number));
  target.links.reset();
  target.protocol.reset();
  group_.reset(number);
  queue_view_change({}, set_of({number}), {});
}

void SimulatedCluster::kill_watch(uint32_t number) {
  log.push_back("kill " + std::to_string(number));
  node(number).protocol.reset();
  node(number).watches_other_volumes = false;
  // Its undelivered messages may be lost with the watch.
  std::erase_if(queue_, [&](const Event& event) {
    return !event.is_view_change && event.from == number && random() % 2 == 0;
  });
  std::erase_if(fences_, [&](const Fence& fence) { return fence.by == number && random() % 2 == 0; });
  if (!group_.test(number)) return;
  group_.reset(number);
  queue_view_change({}, {}, set_of({number}));
}

void SimulatedCluster::crash(uint32_t number) {
  kill_watch(number);
  Node& target = node(number);
  target.alive = false;
  target.links.reset();
  target.recovering.reset();
}

void SimulatedCluster::isolate(uint32_t number) {
  kill_watch(number);
  node(number).reachable = false;
}

void SimulatedCluster::power_on(uint32_t number) {
  node(number).alive = true;
  start(number);
}

bool SimulatedCluster::is_linked_by_others(uint32_t number) const {
  return std::ranges::any_of(
      nodes_, [&](const auto& it) { return it->protocol && it->number != number && it->links.test(number); });
}

void SimulatedCluster::deliver(const Event& event) {
  for (auto& it : nodes_) {
    if (!it->protocol) continue;
    // A node does not see view changes from before it joined.
    if (event.is_view_change && !event.members.test(it->number)) continue;
    if (event.is_view_change) {
      it->protocol->on_view_change(event.members, event.joined, event.left, event.lost, now_);
    } else {
      it->protocol->on_message(event.from, event.message, now_);
    }
  }
}

bool SimulatedCluster::step() {
  if (!fences_.empty()) run_fences();
  if (!queries_.empty() && random() % 2 == 0) deliver_query();
  if (queue_.empty()) {
    advance_time(Milliseconds(100));
    return !fences_.empty() || !queue_.empty() || !queries_.empty();
  }
  const Event event = queue_.front();
  queue_.pop_front();
  deliver(event);
  return true;
}

void SimulatedCluster::run_fences() {
  Fence fence = fences_.front();
  fences_.erase(fences_.begin());
  if (--fence.steps > 0) {
    fences_.push_back(fence);
    return;
  }
  const bool success = fencing_works && fence.by != cannot_fence && random() % 4 != 0;
  if (success && node(fence.node).alive) crash(fence.node);
  if (success) log.push_back("dead " + std::to_string(fence.node));
  if (node(fence.by).protocol)
    node(fence.by).protocol->on_fence_result(fence.node, fence.request_id, success, now_);
}

void SimulatedCluster::broadcast_query(bool is_reply, uint32_t from, uint64_t number) {
  for (const auto& it : nodes_) queries_.push_back({is_reply, from, it->number, number});
}

void SimulatedCluster::deliver_query() {
  const size_t index = random() % queries_.size();
  const UsageQuery query = queries_[index];
  queries_.erase(queries_.begin() + static_cast<std::ptrdiff_t>(index));
  Node& to = node(query.to);
  if (query.is_reply && to.protocol) {
    to.protocol->on_not_in_use(query.from, query.number, now_);
  } else if (!query.is_reply && to.watches_other_volumes && to.alive && to.reachable && !to.uses_volume()) {
    broadcast_query(true, query.to, query.number);
  }
}

void SimulatedCluster::advance_time(Milliseconds time) {
  now_ += time;
  for (auto& it : nodes_) {
    if (random() % 3 == 0) it->recovering.reset();
    if (it->protocol) it->protocol->tick(now_);
  }
}

void SimulatedCluster::settle() {
  for (int quiet = 0, steps = 0; quiet < 60 && steps < 20000; ++steps) quiet = step() ? 0 : quiet + 1;
}

}  // namespace o2member
