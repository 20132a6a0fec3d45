// SPDX-License-Identifier: GPL-2.0-or-later
// Matches frames and disk writes against the armed triggers, and decides what passes. It has no thread, lock
// or node: caseapi/trigger_engine.h provides those.
#pragma once

#include <deque>
#include <functional>
#include <set>

#include "base/clock.h"
#include "fault/disturbance.h"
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
  NodeRole victim = {};                    ///< of a kill
  std::optional<Duration> hold_time = {};  ///< the limit of a hold or a park
  bool must_fire = true;
  bool resets = false;

  /// Without a victim and `resets`, a message is held and a task is parked.
  Disturbance disturbance() const;
  bool kills() const { return disturbance() == Disturbance::kill; }
  /// Whether something waits until the fault is released.
  bool stalls() const { return !kills() && !resets; }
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
    TcpStream stopped_stream = {};  ///< of a hold or a reset
    std::vector<Bytes> held_frames = {};
    Bytes reset_for_receiver = {}, reset_for_sender = {};
    std::vector<size_t> rival_holds = {};  ///< the entries for FaultTrigger::with_rivals()

    /// The victim, the sender of the message, or the node of the task. The trigger must have fired.
    int node() const {
      return fault.kills() ? fault.victim.resolve(fired_at->from, fired_at->to) : fired_at->from;
    }
  };

  /// `on_fire` gets the index of an entry, before the frame or the write is decided.
  TriggerTable(int nodes, std::function<void(size_t)> on_fire, NodeNumbers numbers = {})
      : nodes_(nodes), on_fire_(std::move(on_fire)), decoder_(std::move(numbers)) {}

  size_t add(const ArmedFault& fault);
  const std::deque<Entry>& entries() const { return entries_; }
  /// Disarms an entry. Returns the frames that it has held and that no other entry holds.
  std::vector<Bytes> release(size_t index);
  /// Fires a park, whose node has reported `task`.
  void fire_park(size_t index, const std::string& task);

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
  bool fire_triggers(const ClusterMessage& message, Frame frame);
  void stop_stream(Entry& entry, Frame frame);
  /// Returns the part of the frame before the sequence number `end` and before every stopped message.
  std::optional<Bytes> passing_part(Frame frame, std::optional<uint32_t> end);

  const int nodes_;
  const std::function<void(size_t)> on_fire_;
  MessageDecoder decoder_;
  std::deque<Entry> entries_;
};

struct FaultRequest;
/// Converts a request whose row in the table of faults has a Disturbance.
ArmedFault armed_fault_of(const FaultRequest& request);

}  // namespace o2lab
