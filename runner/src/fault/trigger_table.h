// SPDX-License-Identifier: GPL-2.0-or-later
// Matches frames and disk writes against the armed triggers, and decides what passes. It has no thread, lock
// or node: caseapi/trigger_engine.h provides those.
#pragma once

#include <deque>
#include <functional>
#include <set>

#include "base/clock.h"
#include "fault/trigger.h"
#include "net/message_decoder.h"

namespace o2lab {

/// A disk write, as a message to no node.
inline ClusterMessage write_as_message(int node, const std::string& write_class) {
  return {node, 0, write_class};
}
/// Ignores FaultTrigger::occurrence.
bool trigger_matches(const FaultTrigger& trigger, const ClusterMessage& message);

struct ArmedFault {
  FaultTrigger trigger;
  NodeRole victim = {};  ///< the default role holds the message instead of killing a node
  std::optional<Duration> hold_time = {};
  bool must_fire = true;

  bool is_hold() const { return victim == NodeRole(); }
  /// Returns the arguments of `o2lab fault`.
  std::string text() const;
  /// Throws ErrorKind::input if the fault is impossible in a cluster with this protocol and number of nodes.
  void validate(const MessageProtocol& protocol, int nodes) const;
};

class TriggerTable {
 public:
  using Bytes = std::vector<std::byte>;
  struct Entry {
    ArmedFault fault;
    int matches = 0;
    std::optional<ClusterMessage> fired_at = {};
    bool is_released = false;
    TcpStream held_stream = {};
    std::vector<Bytes> held_frames = {};

    /// The victim, or the sender of the held message. The trigger must have fired.
    int node() const {
      return fault.is_hold() ? fired_at->from : fault.victim.resolve(fired_at->from, fired_at->to);
    }
  };

  /// `on_fire` gets the index of an entry, before the frame or the write is decided.
  explicit TriggerTable(std::function<void(size_t)> on_fire) : on_fire_(std::move(on_fire)) {}

  size_t add(const ArmedFault& fault);
  const std::deque<Entry>& entries() const { return entries_; }
  /// Disarms an entry. Returns the frames that it has held and that no other entry holds.
  std::vector<Bytes> release(size_t index);

  /// Implements Switch::FrameFilter.
  std::optional<Bytes> filter_frame(int from, Frame frame);
  /// `write_class` is empty for a write that no trigger counts.
  bool allows_write(int node, const std::string& write_class);

  std::set<int> isolated_nodes;  ///< victims, whose frames and writes no longer pass
  bool is_in_section = false;
  std::optional<std::vector<ClusterMessage>>
      recording;  ///< if set, receives the messages and writes of the section

 private:
  /// Returns false if its sender or receiver dies before the message.
  bool fire_triggers(const ClusterMessage& message, const TcpStream& stream);
  /// Returns the part of the frame before the sequence number `end` and before every held message.
  std::optional<Bytes> passing_part(Frame frame, std::optional<uint32_t> end);

  const std::function<void(size_t)> on_fire_;
  MessageDecoder decoder_;
  std::deque<Entry> entries_;
};

}  // namespace o2lab
