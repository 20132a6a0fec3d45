// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/trigger_table.h"

#include <algorithm>

#include "base/error.h"
#include "base/text/nearest_name.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "fault/fault_table.h"
#include "fault/kernel_place.h"
#include "fault/write_classifier.h"
#include "net/tcp_reset.h"

namespace o2lab {

namespace {

constexpr const char* kAnyMessage = "*";

std::string place_error(const FaultTrigger& trigger) {
  if (!KernelPlace::parse(trigger.kind))
    return "write the place as FUNCTION:after:UNLOCK:N, FUNCTION:before:CALLEE:N or FUNCTION:return:CALLEE:N";
  if (trigger.sender == 0) return "name the node, for example node2";
  if (trigger.is_reply || trigger.receiver != 0) return "a place has no receiver or reply";
  for (const std::string& condition : trigger.conditions)
    if ((!condition.starts_with("task=") && !condition.starts_with("via=")) ||
        (condition != "via=-" && !is_kernel_name(condition.substr(condition.find('=') + 1))))
      return "write --with task=NAME or --with via=FUNCTION, without wildcards";
  return "";
}

std::string trigger_kind_error(const FaultTrigger& trigger, const MessageProtocol& protocol) {
  if (trigger.is_place()) return place_error(trigger);
  if (trigger.is_write())
    return std::ranges::count(kWriteClasses, trigger.kind) > 0
               ? ""
               : fmt::format("unknown class of writes: use {}", fmt::join(kWriteClasses, ", "));
  const auto keys = protocol.keys_by_kind.find(trigger.kind);
  if (keys == protocol.keys_by_kind.end()) {
    std::vector<std::string> kinds;
    for (const auto& entry : protocol.keys_by_kind) kinds.push_back(entry.first);
    const std::string nearest = nearest_name(trigger.kind, kinds);
    return fmt::format("{} has no such message{}: use {}", protocol.name,
                       nearest.empty() ? "" : " (" + nearest + "?)", fmt::join(kinds, ", "));
  }
  for (const std::string& condition : trigger.conditions)
    if (!contains(condition, "=") ||
        std::ranges::count(keys->second, condition.substr(0, condition.find('='))) == 0)
      return keys->second.empty()
                 ? "this message has no fields: remove --with"
                 : fmt::format("write --with KEY=VALUE, where KEY is {}", fmt::join(keys->second, " or "));
  return "";
}

}  // namespace

bool trigger_matches(const FaultTrigger& trigger, const ClusterMessage& message) {
  return (trigger.kind == message.kind || trigger.kind == kAnyMessage) &&
         trigger.is_reply == message.is_reply && (trigger.sender == 0 || trigger.sender == message.from) &&
         (trigger.receiver == 0 || trigger.receiver == message.to) &&
         std::ranges::all_of(trigger.conditions, [&](const std::string& condition) {
           const size_t sign = condition.find('=');
           return wildcard_matches(condition.substr(sign + 1), message.field(condition.substr(0, sign)));
         });
}

Disturbance ArmedFault::disturbance() const {
  if (victim != NodeRole()) return Disturbance::kill;
  if (resets) return Disturbance::reset;
  return trigger.is_place() ? Disturbance::park : Disturbance::hold;
}

std::string ArmedFault::text() const {
  if (kills()) return fmt::format("kill {} {}", victim.name(), trigger.options());
  if (resets) return "reset-connections " + trigger.options();
  const std::string limit = !hold_time ? ""
                            : *hold_time % 1s == Duration::zero()
                                ? fmt::format(" --for {}s", *hold_time / 1s)
                                : fmt::format(" --for {}ms", *hold_time / 1ms);
  if (!trigger.is_place()) return "hold " + trigger.options() + limit;
  return fmt::format("park {} {}{}", NodeRole(trigger.sender).name(), trigger.from(0).options(), limit);
}

ArmedFault armed_fault_of(const FaultRequest& request) {
  const Disturbance disturbance = std::get<Disturbance>(fault_kind_of(request).action);
  ArmedFault out{
      .trigger = request.trigger, .hold_time = request.duration, .resets = disturbance == Disturbance::reset};
  if (disturbance == Disturbance::park) out.trigger.sender = request.nodes.front();
  if (disturbance == Disturbance::kill)
    out.victim = request.victim.empty() ? NodeRole(request.nodes.front()) : NodeRole::named(request.victim);
  return out;
}

void ArmedFault::validate(const MessageProtocol& protocol, int nodes) const {
  const auto refuse_if = [&](bool is_wrong, const std::string& reason) {
    if (is_wrong) fail(ErrorKind::input, "fault {}: {}", text(), reason);
  };
  const std::string kind_error = trigger_kind_error(trigger, protocol);
  const NodeRole& master = trigger.recovery_master;
  refuse_if(!kind_error.empty(), kind_error);
  refuse_if(trigger.occurrence < 1, "--nth counts from 1");
  for (const int node : {trigger.sender, trigger.receiver, victim.resolve(), master.resolve()})
    refuse_if(node < 0 || node > nodes, fmt::format("the lab has only node1 to node{}", nodes));
  refuse_if(trigger.sender != 0 && trigger.sender == trigger.receiver, "a node sends no message to itself");
  refuse_if(victim == NodeRole::all(),
            "a trigger kills one node: name it, or use sender, receiver or writer");
  const bool parks = disturbance() == Disturbance::park;
  refuse_if(trigger.is_place() && !parks, "--at applies only to the fault park");
  refuse_if(!kills() && !parks && trigger.moment != FaultTrigger::Moment::before,
            fmt::format("a {} needs --before MESSAGE", name_of(disturbance())));
  refuse_if(trigger.holds_rivals && disturbance() != Disturbance::hold,
            "--rivals applies only to the fault hold");
  refuse_if(resets && hold_time, "--for has no effect, because the connection breaks only once");
  refuse_if(!kills() && master != NodeRole(), "--recovery-master applies only to the fault kill");
  refuse_if(kills() && master == victim, "the victim cannot be the recovery master: name a survivor");
  refuse_if(trigger.is_write() && (trigger.is_reply || trigger.receiver != 0 || !trigger.conditions.empty() ||
                                   victim == NodeRole::receiver() || master == NodeRole::receiver()),
            "a write has no receiver, reply or fields: narrow it with --from and --nth");
  refuse_if(
      trigger.moment == FaultTrigger::Moment::after && victim == NodeRole::receiver(),
      "only the reply shows that the receiver has handled a message: use `kill sender --before MESSAGE --reply`");
}

size_t TriggerTable::add(const ArmedFault& fault) {
  entries_.push_back({fault});
  return entries_.size() - 1;
}

std::vector<TriggerTable::Bytes> TriggerTable::release(size_t index) {
  entries_.at(index).is_released = true;
  std::vector<Bytes> out;
  for (const Bytes& frame : std::exchange(entries_[index].held_frames, {}))
    if (Bytes part = passing_part(frame, {}).value_or(frame); !part.empty()) out.push_back(std::move(part));
  return out;
}

void TriggerTable::fire_park(size_t index, const std::string& task) {
  Entry& entry = entries_.at(index);
  if (entry.fired_at || entry.is_released) return;
  entry.matches = entry.fault.trigger.occurrence;
  entry.fired_at = ClusterMessage{entry.fault.trigger.sender, 0, task};
  on_fire_(index);
}

void TriggerTable::stop_stream(Entry& entry, Frame frame) {
  const ClusterMessage& message = *entry.fired_at;
  const TcpSegment segment = *parse_tcp_segment(frame);
  entry.stopped_stream = segment.stream();
  if (entry.fault.resets) {
    // The receiver accepts a reset only with the sequence number after the bytes that it has got.
    entry.reset_for_receiver = as_tcp_reset(
        frame, static_cast<uint32_t>(std::max(0, sequence_distance(segment.sequence, message.begin))));
    entry.reset_for_sender = tcp_reset_for_sender(frame);
  }
  for (int node = 1; entry.fault.trigger.holds_rivals && node <= nodes_; ++node) {
    if (node == message.from || node == message.to) continue;
    entry.rival_holds.push_back(
        add({.trigger = before_message(kAnyMessage).from(node).to(message.from), .must_fire = false}));
  }
}

bool TriggerTable::fire_triggers(const ClusterMessage& message, Frame frame) {
  if (recording && is_in_section) recording->push_back(message);
  bool passes = true;
  for (size_t index = 0; index < entries_.size(); ++index) {
    Entry& entry = entries_[index];
    const FaultTrigger& trigger = entry.fault.trigger;
    if (entry.fired_at || entry.is_released || (trigger.is_in_section && !is_in_section) ||
        !trigger_matches(trigger, message) || ++entry.matches < trigger.occurrence)
      continue;
    entry.fired_at = message;
    if (!entry.fault.kills()) {
      stop_stream(entry, frame);
    } else {
      isolated_nodes.insert(entry.node());
      if (trigger.moment != FaultTrigger::Moment::after &&
          (entry.node() == message.from || entry.node() == message.to))
        passes = false;
    }
    on_fire_(index);
  }
  return passes;
}

std::optional<TriggerTable::Bytes> TriggerTable::passing_part(Frame frame, std::optional<uint32_t> end) {
  constexpr size_t kMaxHeldFrames = 1024;  // TCP sends further ones again
  const std::optional<TcpSegment> segment = parse_tcp_segment(frame);
  if (!segment) return std::nullopt;
  const auto bytes_before = [&](uint32_t sequence) {
    return static_cast<size_t>(std::max(0, sequence_distance(segment->sequence, sequence)));
  };
  const size_t sent = std::min(segment->payload.size(), end ? bytes_before(*end) : SIZE_MAX);
  size_t passing = sent;
  Entry* holder = nullptr;
  for (Entry& entry : entries_) {
    if (!entry.fired_at || entry.stopped_stream != segment->stream()) continue;
    // A reset stops its connection for good, but a later one may get the same ports.
    if (segment->has_syn()) entry.stopped_stream = {};
    if ((entry.is_released && !entry.fault.resets) || bytes_before(entry.fired_at->begin) >= passing)
      continue;
    passing = bytes_before(entry.fired_at->begin);
    holder = &entry;
  }
  if (holder != nullptr && !holder->fault.resets && holder->held_frames.size() < kMaxHeldFrames)
    holder->held_frames.push_back(with_shorter_payload(frame, *segment, sent));
  if (passing == segment->payload.size()) return std::nullopt;
  // Even without data, the segment of a living node carries its acknowledgement of the other direction.
  return passing == 0 && end ? Bytes() : with_shorter_payload(frame, *segment, passing);
}

std::optional<TriggerTable::Bytes> TriggerTable::filter_frame(int from, Frame frame) {
  if (isolated_nodes.contains(from)) return Bytes();
  std::optional<uint32_t> end;
  for (const ClusterMessage& message : decoder_.add_frame(frame)) {
    if (!fire_triggers(message, frame) && !end) end = message.begin;
    if (isolated_nodes.contains(from)) return passing_part(frame, end.value_or(message.end));
  }
  return passing_part(frame, end);
}

bool TriggerTable::allows_write(int node, const std::string& write_class) {
  return !isolated_nodes.contains(node) &&
         (write_class.empty() || fire_triggers(write_as_message(node, write_class), {}));
}

}  // namespace o2lab
