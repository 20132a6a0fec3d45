// SPDX-License-Identifier: GPL-2.0-or-later
// The network faults that can be set on a link between two nodes.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/clock.h"

namespace o2lab {

/// The network faults for frames from one node to another, in that direction only. The faults apply in the
/// order of the members: a dropped frame is not delayed, and a duplicate is rate-limited like the original.
struct LinkPolicy {
  bool drop = false;
  bool reset = false;  ///< TCP segments arrive as resets of their connection (net/tcp_reset.h)

  double loss = 0;       ///< probability that a frame is lost, 0..1
  double corrupt = 0;    ///< probability that one bit after the Ethernet header is flipped, 0..1
  double duplicate = 0;  ///< probability that a frame arrives twice, 0..1

  /// Bandwidth limit in bytes per second, at least 0.01; 0 means unlimited. Frames that do not fit into
  /// `queue` are dropped (tail drop).
  double rate = 0;
  /// size in bytes of the queue for frames that exceed `rate`; ignored if `rate` is 0
  uint64_t queue = 64 << 10;

  /// Each frame is delayed by `delay` plus or minus up to `jitter`, uniformly distributed. The distribution
  /// has no tail, so that a case can state the longest possible delay. Frames may overtake each other.
  /// `jitter` is at most `delay`.
  Duration delay{};
  Duration jitter{};
  /// Probability that a frame arrives after the next one, 0..1. If no next frame comes, the frame is delayed
  /// by kMaxReorderDelay.
  double reorder = 0;

  /// The frames to which the faults apply; others pass.
  enum class Match {
    all,
    tcp_port,   ///< TCP segments from or to `port`
    first_syn,  ///< the first SYN of each connection to `port`, not its retransmissions
  };
  Match match = Match::all;
  uint16_t port = 7777;  ///< the TCP port for Match::tcp_port and Match::first_syn; the default is o2net's

  bool reset_sender = false;  ///< with `reset`: the sender of a segment gets a reset too
  /// Bit N drops the frames of corosync's link N (net/corosync_links.h), before any other fault and whatever
  /// `match` is.
  unsigned cut_corosync_links = 0;

  bool operator==(const LinkPolicy&) const = default;
  /// Returns whether any fault of this policy uses random numbers.
  bool uses_randomness() const;
  bool random() const { return uses_randomness(); }  ///< earlier name
};

/// How long a reordered frame waits for the next one.
constexpr Duration kMaxReorderDelay = 100ms;
constexpr Duration kReorderHold = kMaxReorderDelay;  ///< earlier name

const char* name_of(LinkPolicy::Match match);

/// Validates the policy. Throws ErrorKind::input, naming the member, if a value is out of range.
void check(const LinkPolicy& policy);

/// Writes `drop` and every member that differs from a link without faults; times in milliseconds, rate in
/// bytes per second.
void to_json(nlohmann::json& out, const LinkPolicy& policy);

/// Describes the policy, such as "delay 500 ms, jitter 100 ms, loss 10 %, tcp_port 7777" or "no fault".
std::string text_of(const LinkPolicy& policy);

}  // namespace o2lab
