// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/link.h"

#include <fmt/format.h>

#include <algorithm>

#include "net/corosync_links.h"
#include "net/tcp_reset.h"
#include "net/tcp_segment.h"

namespace o2lab {

namespace {

/// Maximum number of TCP connection attempts that a link remembers, which limits the memory that a guest can
/// use up. A first_syn fault does not affect connections beyond the limit.
constexpr size_t kMaxTrackedTcpSyns = 65536;

}  // namespace

std::string FrameDecision::text() const {
  switch (dropped) {
    case Dropped::by_policy:
      return "dropped by policy";
    case Dropped::lost:
      return "lost by policy";
    case Dropped::by_queue:
      return "dropped by full queue";
    case Dropped::no:
      break;
  }
  std::string out;
  const auto add = [&](const std::string& part) { out += (out.empty() ? "" : ", ") + part; };
  if (reset) add(reply.empty() ? "reset by policy" : "reset at both ends by policy");
  if (flipped_bit) add(fmt::format("corrupted in bit {}", *flipped_bit));
  if (copies == 2) add("duplicated");
  if (wait[0] > 0s) add(fmt::format("delayed {:.3f} ms", to_seconds(wait[0]) * 1000));
  if (copies == 2 && wait[1] > 0s) add(fmt::format("copy delayed {:.3f} ms", to_seconds(wait[1]) * 1000));
  if (reordered) add("reordered");
  return out;
}

void Link::set(const LinkPolicy& policy, std::seed_seq& seed) {
  policy_ = policy;
  has_faults_ = policy != LinkPolicy{};
  random_.seed(seed);
  seen_syns_.clear();
  wire_busy_until_ = {};
}

/// Returns a number from 0 to 1, excluding 1. The sequence is the same with every standard library.
double Link::random_fraction() {
  return static_cast<double>(random_() >> 11) * 0x1p-53;
}

bool Link::policy_applies_to(Frame frame) {
  if (policy_.match == LinkPolicy::Match::all) return true;
  const std::optional<TcpSegment> segment = parse_tcp_segment(frame);
  if (!segment) return false;
  if (policy_.match == LinkPolicy::Match::tcp_port) return segment->uses_port(policy_.port);
  if (!segment->is_initial_syn() || segment->destination_port != policy_.port ||
      seen_syns_.size() >= kMaxTrackedTcpSyns)
    return false;
  // The sequence number distinguishes a retransmission from a new connection that reuses the ports.
  const auto ports = static_cast<uint32_t>(segment->source_port) << 16 | segment->destination_port;
  return seen_syns_.emplace(segment->source_address, segment->destination_address, ports, segment->sequence)
      .second;
}

void Link::flip_a_bit(FrameDecision& fate, Frame frame, double where) {
  const size_t bits = (frame.size() - kEthernetHeaderBytes) * 8;
  if (bits == 0) return;
  const size_t bit = kEthernetHeaderBytes * 8 + static_cast<size_t>(where * static_cast<double>(bits));
  fate.flipped_bit = bit;
  fate.bytes.assign(frame.begin(), frame.end());
  fate.bytes[bit / 8] ^= std::byte{1} << bit % 8;
  ++stats.corrupted;
}

std::optional<Duration> Link::enqueue_rate_limited(size_t size, TimePoint now) {
  if (policy_.rate == 0) return 0ns;
  const auto time_of = [&](uint64_t bytes) {
    const double ns = static_cast<double>(bytes) / policy_.rate * 1e9;
    return Duration(static_cast<int64_t>(std::min(ns, 1e18)));  // at most some 30 years, to avoid an overflow
  };
  // wire_busy_until_ is when the last queued frame will have been transmitted, so the time until then
  // measures the queue's length. Drop the frame if the queue would overflow.
  if (wire_busy_until_ > now && wire_busy_until_ - now + time_of(size) > time_of(policy_.queue)) return {};
  wire_busy_until_ = std::max(wire_busy_until_, now) + time_of(size);
  return wire_busy_until_ - now;
}

FrameDecision Link::decide(Frame frame, TimePoint now, bool may_reorder) {
  FrameDecision fate;
  const auto drop = [&](FrameDecision::Dropped reason, uint64_t& count) {
    ++count;
    fate.dropped = reason;
    fate.copies = 0;
    return fate;
  };
  if (policy_.cut_corosync_links != 0)
    if (const std::optional<int> link = corosync_link_of(frame);
        link && (policy_.cut_corosync_links >> *link & 1) != 0)
      return drop(FrameDecision::Dropped::by_policy, stats.dropped_by_policy);
  if (!policy_applies_to(frame)) return fate;
  if (policy_.drop) return drop(FrameDecision::Dropped::by_policy, stats.dropped_by_policy);
  if (policy_.reset) {
    fate.bytes = as_tcp_reset(frame);
    fate.reset = !fate.bytes.empty();
    if (fate.reset) {
      ++stats.reset_by_policy;
      if (policy_.reset_sender) fate.reply = tcp_reset_for_sender(frame);
      return fate;
    }
  }
  // Draw every random number for every frame, so that the fate of one frame does not affect the next.
  const bool random = policy_.uses_randomness();
  const auto happens = [&](double fraction) { return random && random_fraction() < fraction; };
  const bool lost = happens(policy_.loss);
  const bool corrupt = happens(policy_.corrupt);
  const double where = random ? random_fraction() : 0;
  const bool duplicate = happens(policy_.duplicate);
  const bool reorder = happens(policy_.reorder);
  std::array<double, 2> jitter{};
  if (random)
    for (double& fraction : jitter) fraction = 2 * random_fraction() - 1;

  if (lost) return drop(FrameDecision::Dropped::lost, stats.lost);
  if (corrupt) flip_a_bit(fate, frame, where);
  fate.copies = 0;
  for (const double fraction : jitter) {
    if (fate.copies == 1 && !duplicate) break;
    const std::optional<Duration> line = enqueue_rate_limited(frame.size(), now);
    if (!line || held_bytes + (fate.copies + 1) * frame.size() > kMaxDelayedBytes) break;
    fate.wait[fate.copies++] =
        *line + policy_.delay +
        Duration(static_cast<int64_t>(fraction * static_cast<double>(policy_.jitter.count())));
  }
  if (fate.copies == 0) return drop(FrameDecision::Dropped::by_queue, stats.dropped_by_queue);
  if (duplicate) ++(fate.copies == 2 ? stats.duplicated : stats.dropped_by_queue);
  fate.reordered = reorder && may_reorder && fate.copies == 1;
  if (fate.reordered) ++stats.reordered;
  for (size_t i = 0; i < fate.copies; ++i)
    if (fate.wait[i] > 0s) ++stats.delayed;
  return fate;
}

}  // namespace o2lab
