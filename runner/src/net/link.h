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
struct PairStats {
  uint64_t frames = 0;  ///< forwarded, copies included
  uint64_t bytes = 0;
  uint64_t dropped_by_policy = 0;
  uint64_t dropped_other = 0;  ///< the destination node was off or did not read
  uint64_t reset_by_policy = 0;
  uint64_t lost = 0;
  uint64_t corrupted = 0;
  uint64_t duplicated = 0;
  uint64_t dropped_by_queue = 0;  ///< did not fit into the queue
  uint64_t delayed = 0;           ///< delayed by the rate limit or by `delay`, copies included
  uint64_t reordered = 0;
  uint64_t dropped_held = 0;  ///< dropped because the policy changed while they were delayed
};

/// What happens to one frame.
struct Fate {
  enum class Dropped { no, by_policy, lost, by_queue };
  Dropped dropped = Dropped::no;
  bool reset = false;
  std::optional<size_t> flipped_bit;  ///< counted from the start of the frame
  bool reordered = false;             ///< arrives after the next frame
  size_t copies = 1;
  std::array<Duration, 2> wait{};  ///< delay of each copy; 0: forwarded at once
  std::vector<std::byte> bytes;    ///< the changed frame; empty: the frame is unchanged

  /// "dropped by policy", "delayed 12.345 ms, duplicated"; empty for an unaffected frame.
  std::string text() const;
};

/// Decides what happens to the frames of one link. Uses no socket and no clock: the same policy, seed, frames
/// and times give the same decisions.
class Link {
 public:
  /// Maximum number of bytes that may wait on one link, whatever its policy. Limits the memory that a sender
  /// without congestion control can use up.
  static constexpr uint64_t kMaxHeld = 32 << 20;

  /// Applies `policy` from the next frame on. Resets all state except `stats`.
  void set(const LinkPolicy& policy, std::seed_seq& seed);
  const LinkPolicy& policy() const { return policy_; }
  /// Whether the policy has any effect.
  bool acts() const { return has_faults_; }
  //ALIAS bool acts() const { return has_faults(); }  ///< name in earlier releases

  /// Decides what happens to a frame. Pass false for `may_reorder` while an earlier reordered frame is still
  /// waiting.
  Fate decide(Frame frame, TimePoint now, bool may_reorder);

  PairStats stats;
  uint64_t held_bytes = 0;  ///< updated by the code that holds the frames

 private:
  /// Identifies a TCP connection attempt: source address, destination address, both ports, sequence number.
  using SynKey = std::tuple<uint32_t, uint32_t, uint32_t, uint32_t>;

  bool matches(Frame frame);
  double random_fraction();
  void flip_a_bit(Fate& fate, Frame frame, double where);
  /// Time until the frame has left the line; empty when the queue is full.
  std::optional<Duration> transmit(size_t size, TimePoint now);

  LinkPolicy policy_;
  bool has_faults_ = false;
  std::mt19937_64 random_;
  std::set<SynKey> seen_syns_;
  TimePoint line_free_{};
};

}  // namespace o2lab
