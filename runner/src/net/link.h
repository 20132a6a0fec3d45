// SPDX-License-Identifier: GPL-2.0-or-later
// Applies a LinkPolicy to the frames of one link, which is one direction between two nodes. "The line" is the
// simulated wire of a rate-limited link: it transmits one frame at a time.
#pragma once

#include <array>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "net/frame.h"
#include "net/link_policy.h"

namespace o2lab {

/// Counters of frames from one node to another since the switch started.
struct LinkStats {
  uint64_t frames = 0;  ///< frames that were forwarded; a duplicated frame counts twice
  uint64_t bytes = 0;
  uint64_t dropped_by_policy = 0;
  /// frames dropped because the destination node was off or did not read its socket
  uint64_t dropped_other = 0;
  uint64_t reset_by_policy = 0;
  uint64_t lost = 0;
  uint64_t corrupted = 0;
  uint64_t duplicated = 0;
  uint64_t dropped_by_queue = 0;  ///< frames dropped because the queue of a rate-limited link was full
  /// frames delayed by the rate limit or by LinkPolicy::delay; each duplicate counts separately
  uint64_t delayed = 0;
  uint64_t reordered = 0;
  /// delayed frames that were dropped because the link's policy changed while they waited
  uint64_t dropped_held = 0;
};
using PairStats = LinkStats;  ///< earlier name

/// The effect of a link's faults on one Ethernet frame: whether the frame is dropped, altered, duplicated or
/// delayed.
struct FrameDecision {
  enum class Dropped { no, by_policy, lost, by_queue };
  Dropped dropped = Dropped::no;
  bool reset = false;
  std::optional<size_t> flipped_bit;  ///< index of the corrupted bit, counted from the start of the frame
  bool reordered = false;             ///< the frame is delivered after the frame that follows it
  size_t copies = 1;
  /// delay of the frame and of its duplicate, if any; 0 means forwarded at once
  std::array<Duration, 2> wait{};
  std::vector<std::byte> bytes;  ///< the changed frame; empty: the frame is unchanged
  std::vector<std::byte> reply;  ///< a frame that the switch returns to the sender; empty: none

  /// Describes the effect for a packet capture, such as "dropped by policy" or "delayed 12.345 ms,
  /// duplicated". Returns an empty string for an unaffected frame.
  std::string text() const;
};
using Fate = FrameDecision;  ///< earlier name

/// Decides what happens to the frames of one link. Uses no socket and no clock: the same policy, seed, frames
/// and times give the same decisions.
class Link {
 public:
  /// Maximum number of bytes that may wait on one link, whatever its policy. Limits the memory that a sender
  /// without congestion control can use up.
  static constexpr uint64_t kMaxDelayedBytes = 32 << 20;
  static constexpr uint64_t kMaxHeld = kMaxDelayedBytes;  ///< earlier name

  /// Applies `policy` from the next frame on. Resets all state except `stats`.
  void set(const LinkPolicy& policy, std::seed_seq& seed);
  const LinkPolicy& policy() const { return policy_; }
  /// Whether the policy has any effect.
  bool has_faults() const { return has_faults_; }
  bool acts() const { return has_faults(); }  ///< name in earlier releases

  /// Decides what happens to a frame. Pass false for `may_reorder` while an earlier reordered frame is still
  /// waiting.
  FrameDecision decide(Frame frame, TimePoint now, bool may_reorder);

  LinkStats stats;
  uint64_t held_bytes = 0;  ///< total size of the delayed frames on this link; the Switch updates it

 private:
  /// Identifies a TCP connection attempt: source address, destination address, both ports, sequence number.
  using SynKey = std::tuple<uint32_t, uint32_t, uint32_t, uint32_t>;

  bool policy_applies_to(Frame frame);
  double random_fraction();
  void flip_a_bit(FrameDecision& fate, Frame frame, double where);
  /// Queues a frame of `size` bytes on a rate-limited link, and returns the time until the frame has been
  /// transmitted. Returns nothing if the queue is full.
  std::optional<Duration> enqueue_rate_limited(size_t size, TimePoint now);

  LinkPolicy policy_;
  bool has_faults_ = false;
  std::mt19937_64 random_;
  std::set<SynKey> seen_syns_;
  TimePoint wire_busy_until_{};
};

}  // namespace o2lab
