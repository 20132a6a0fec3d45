// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/events/event_display.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "report/text/text.h"

namespace o2lab {
namespace {

constexpr size_t kMaxLabelLength = 120;

/// Defines how one type of event is displayed in the timeline. The first rule whose type and condition match
/// an event applies. The condition tests a field of the event: "key=value" for equality, "key~text" for a
/// substring, or empty to match always. In the label, {field} is replaced by the value of that field. If the
/// label is empty, label_of() builds one from the event's kind.
struct EventDisplayRule {
  EventType type;
  const char* condition;
  TimelineSymbol mark;
  const char* label;
};

constexpr EventDisplayRule kRules[] = {
    {event_type::kGuestClock, "", TimelineSymbol::hidden, ""},
    // Hide the membership and connection events that only replay the state saved in a checkpoint.
    {event_type::kMembershipChange, "restored=true", TimelineSymbol::hidden,
     "node {node} was {event} at the checkpoint"},
    {event_type::kO2netConnectionChanged, "restored=true", TimelineSymbol::hidden,
     "connection to node {node} was {event} at the checkpoint"},
    {event_type::kHeartbeat, "errno~-", TimelineSymbol::bad, "heartbeat fails: {errno}"},
    {event_type::kHeartbeat, "", TimelineSymbol::hidden, ""},
    {event_type::kTraceMarker, "", TimelineSymbol::hidden, ""},
    {event_type::kTraceLine, "", TimelineSymbol::hidden, ""},
    {event_type::kMembershipChange, "class=region", TimelineSymbol::hidden,
     "region {region}: node {node} {event}"},
    {event_type::kMembershipChange, "event=up", TimelineSymbol::good, "node {node} is up"},
    {event_type::kMembershipChange, "event=down", TimelineSymbol::info, "node {node} is down"},
    {event_type::kO2netConnectionChanged, "event=up", TimelineSymbol::good, "connected to node {node}"},
    {event_type::kO2netConnectionChanged, "event=connecting", TimelineSymbol::hidden,
     "connecting to node {node}"},
    {event_type::kO2netConnectionChanged, "event=idle", TimelineSymbol::info, "node {node} is silent"},
    {event_type::kO2netConnectionChanged, "event=expired", TimelineSymbol::info,
     "node {node} was silent too long"},
    {event_type::kO2netConnectionChanged, "event=still_up", TimelineSymbol::info,
     "node {node} is silent, but its disk heartbeat continues"},
    {event_type::kO2netConnectionChanged, "event=shutdown", TimelineSymbol::info,
     "connection to node {node} ends ({errno})"},
    {event_type::kO2netConnectionChanged, "event=down", TimelineSymbol::info,
     "connection to node {node} is down"},
    {event_type::kO2netConnectionChanged, "", TimelineSymbol::info,
     "connection to node {node}: {event} ({errno})"},
    {event_type::kQuorumDecision, "verdict=stay", TimelineSymbol::info,
     "quorum: stays, {connected} of {heartbeating} connected ({reason})"},
    {event_type::kQuorumDecision, "", TimelineSymbol::bad,
     "quorum: {verdict}, {connected} of {heartbeating} connected ({reason})"},
    {event_type::kHeartbeatNegotiation, "", TimelineSymbol::info,
     "timeout negotiation with node {peer}: {event}"},
    {event_type::kHandshakeRefused, "", TimelineSymbol::bad,
     "refuses node {node}: {parameter} {theirs}, own {ours}"},
    {event_type::kNodeReady, "title~woken", TimelineSymbol::good, "resumed from the checkpoint"},
    {event_type::kNodeReady, "", TimelineSymbol::good, "booted"},
    {event_type::kQuorumDecisionLine, "title~not fencing", TimelineSymbol::info, "quorum: {title}"},
    {event_type::kQuorumDecisionLine, "", TimelineSymbol::bad, "quorum: {title}"},
    {event_type::kSelfFence, "", TimelineSymbol::bad, "fences itself"},
    {event_type::kConsoleLine, "text~Begin replay journal", TimelineSymbol::info, "replays a journal"},
    {event_type::kConsoleLine, "text~End replay journal", TimelineSymbol::good, "journal replayed"},
    {event_type::kConsoleLine, "text~Begin recovery on domain", TimelineSymbol::info,
     "recovers the lock domain"},
    {event_type::kConsoleLine, "text~End recovery on domain", TimelineSymbol::good, "lock domain recovered"},
    {event_type::kConsoleLine, "text~ocfs2: Mounting device", TimelineSymbol::good, "mounted"},
    {event_type::kConsoleLine, "text~ocfs2: Unmounting device", TimelineSymbol::info, "unmounted"},
    {event_type::kConsoleLine, "", TimelineSymbol::hidden, ""},
    {event_type::kPowerOn, "restored=true", TimelineSymbol::hidden, "starts from the checkpoint"},
    {event_type::kPowerOn, "", TimelineSymbol::info, "power on"},
    {event_type::kCheckpointRestored, "", TimelineSymbol::hidden, "restored from checkpoint {checkpoint}"},
    {event_type::kNoCheckpoint, "", TimelineSymbol::info,
     "nodes boot, because no checkpoint can be used: {why}"},
    {event_type::kCheckpointMade, "", TimelineSymbol::hidden, "checkpoint {key} made: {what}"},
    {event_type::kPowerOff, "", TimelineSymbol::info, "power off"},
    {event_type::kSshReady, "", TimelineSymbol::hidden, ""},
    {event_type::kVolumeUuid, "", TimelineSymbol::hidden, ""},
    {event_type::kNodeGone, "", TimelineSymbol::hidden, ""},  // the judge's event "death" gives the cause
    {event_type::kNodeDied, "cause=host_power", TimelineSymbol::info, "is off"},
    {event_type::kNodeDied, "", TimelineSymbol::bad, "dies: {cause}"},
    {event_type::kOperationUnblocked, "", TimelineSymbol::hidden, ""},
    {event_type::kStackBounds, "", TimelineSymbol::hidden, ""},
    {event_type::kExpectedDeath, "", TimelineSymbol::hidden, ""},
    {event_type::kAudit, "findings=[]", TimelineSymbol::hidden, "audit {name}: {looked_at}"},
    {event_type::kAudit, "", TimelineSymbol::bad, "audit {name}: {findings}"},
    {event_type::kCaseStarted, "", TimelineSymbol::hidden, ""},
    {event_type::kCaseBodyStarted, "", TimelineSymbol::step, "cluster is ready, the case begins"},
    {event_type::kFailedCommandOutput, "", TimelineSymbol::hidden, ""},
    {event_type::kAuditsStarted, "", TimelineSymbol::step, "the lab's audits and clean-up begin"},
    {event_type::kCaseEnded, "", TimelineSymbol::step, "case ended: {verdict}"},
    {event_type::kIntervalMeasured, "ok=false", TimelineSymbol::bad, "{name}: {seconds} s, out of bounds"},
    {event_type::kIntervalMeasured, "", TimelineSymbol::good, "{name}: {seconds} s"},
    {event_type::kSequenceStepJudged, "ok=false", TimelineSymbol::bad, "the nodes disagree with the model"},
    {event_type::kSequenceStepJudged, "", TimelineSymbol::good, "the nodes agree with the model"},
    {event_type::kCaptureStarted, "", TimelineSymbol::hidden, ""},
    {event_type::kCaptureStopped, "", TimelineSymbol::hidden, ""},
    {event_type::kLinkPolicy, "drop=true", TimelineSymbol::fault, "drops {from} to {to}"},
    {event_type::kLinkPolicy, "reset=true", TimelineSymbol::fault, "resets {from} to {to}"},
    {event_type::kLinkPolicy, "", TimelineSymbol::hidden, "frames from {from} to {to}: policy changed"},
    {event_type::kDiskHang, "", TimelineSymbol::fault, "disk hangs: {disk}"},
    {event_type::kDiskReleased, "", TimelineSymbol::fault, "disk resumes: {disk}"},
    {event_type::kFailWritesOn, "", TimelineSymbol::fault, "writes start to fail"},
    {event_type::kFailWritesOff, "", TimelineSymbol::fault, "writes succeed again"},
    {event_type::kLoseWritesOn, "", TimelineSymbol::hidden, ""},
    {event_type::kLoseWritesOff, "", TimelineSymbol::hidden, ""},
    {event_type::kDiskFaultOn, "fault=delay", TimelineSymbol::fault,
     "{disk}: delay of {of}, {operations}, by {delay_ms} ± {jitter_ms} ms"},
    {event_type::kDiskFaultOn, "fault=rate", TimelineSymbol::fault,
     "{disk}: {of}, {operations}, no faster than {bytes_per_second} bytes a second"},
    {event_type::kDiskFaultOn, "", TimelineSymbol::fault, "{disk}: {fault} of {of}, {operations}"},
    {event_type::kDiskFaultOff, "", TimelineSymbol::fault, "over: {disk}: {fault} of {of}"},
    {event_type::kFaultEffect, "affected=0", TimelineSymbol::info, "no effect: {fault}"},
    {event_type::kFaultEffect, "", TimelineSymbol::hidden, "{fault}: {unit}s affected: {affected}"},
    {event_type::kNetworkFault, "", TimelineSymbol::fault, "{text}"},
    {event_type::kNetworkFaultOver, "", TimelineSymbol::fault, "over: {text}"},
    {event_type::kTriggerArmed, "", TimelineSymbol::info, "armed: {text}"},
    {event_type::kTriggerFired, "", TimelineSymbol::fault, "{text}"},
    {event_type::kMessageReleased, "", TimelineSymbol::fault, "over: {text}"},
    {event_type::kClockStep, "seconds~-", TimelineSymbol::fault, "clock stepped by {seconds} s"},
    {event_type::kClockStep, "", TimelineSymbol::fault, "clock stepped by +{seconds} s"},
    {event_type::kClockDriftOn, "", TimelineSymbol::fault, "clock drifts by {percent} %"},
    {event_type::kCpuSlowOn, "", TimelineSymbol::fault, "gets {percent} % of a CPU"},
    {event_type::kMemoryPressureOn, "", TimelineSymbol::fault, "memory is taken except {left_mib} MiB"},
    {event_type::kUnlockSleepOn, "", TimelineSymbol::fault,
     "sleeps up to {max_ms} ms after unlocks, seed {seed}"},
    {event_type::kPowerCut, "name=", TimelineSymbol::fault, "kill"},
    {event_type::kPowerCut, "", TimelineSymbol::fault, "{name}"},
    {event_type::kDiskPowerCut, "", TimelineSymbol::fault,
     "{disk} loses power: of {unflushed} writes not flushed, {lost} are lost and {torn} torn"},
    {event_type::kProgramSignalled, "", TimelineSymbol::fault, "{program} gets SIG{signal}"},
    {event_type::kPowerRequested, "", TimelineSymbol::info, "node {by} asks for power {action}"},
    {event_type::kPowerRequestCompleted, "answer=ok", TimelineSymbol::good,
     "power {action} confirmed to node {by}"},
    {event_type::kPowerRequestCompleted, "", TimelineSymbol::bad, "power {action} for node {by}: {answer}"},
    {event_type::kSbdMessage, "", TimelineSymbol::info, "node {from} sends {what} by sbd"},
    {event_type::kSbdMessageEffective, "kills=true", TimelineSymbol::good,
     "sbd {what} from node {from} has taken effect"},
    {event_type::kSbdMessageEffective, "", TimelineSymbol::hidden, ""},
    {event_type::kPowerSwitchAvailability, "", TimelineSymbol::fault, "the power switch {supply}"},
    {event_type::kSshCommand, "", TimelineSymbol::hidden, ""},
    {event_type::kDomainStarted, "", TimelineSymbol::hidden, ""},
    {event_type::kDomainResumed, "", TimelineSymbol::hidden, ""},
    {event_type::kDomainSuspended, "", TimelineSymbol::info, "suspended"},
    {event_type::kDomainStopped, "", TimelineSymbol::hidden, ""},
    {event_type::kDomainShutdown, "", TimelineSymbol::hidden, ""},
};

std::string event_field_text(const Event& e, std::string_view key) {
  if (!e.fields.is_object()) return "";
  const auto found = e.fields.find(std::string(key));
  if (found == e.fields.end()) return "";
  if (found->is_number_float()) return fmt::format("{:.3f}", found->get<double>());
  return found->is_string() ? found->get<std::string>() : json_text(*found);
}

bool condition_matches(const Event& e, std::string_view condition) {
  if (condition.empty()) return true;
  const size_t at = condition.find_first_of("=~");
  const std::string value = event_field_text(e, condition.substr(0, at));
  const std::string_view wanted = condition.substr(at + 1);
  return condition[at] == '=' ? value == wanted : contains(value, wanted);
}

const EventDisplayRule* find_display_rule(const Event& e) {
  static const auto by_kind = [] {
    std::unordered_map<std::string, std::vector<const EventDisplayRule*>> out;
    for (const EventDisplayRule& rule : kRules) out[rule.type.kind].push_back(&rule);
    return out;
  }();
  const auto rules = by_kind.find(e.kind);
  if (rules == by_kind.end()) return nullptr;
  for (const EventDisplayRule* rule : rules->second)
    if (e.is(rule->type) && condition_matches(e, rule->condition)) return rule;
  return nullptr;
}

std::string expand_label(const Event& e, std::string_view pattern) {
  std::string out;
  for (size_t at = 0; at < pattern.size();) {
    const size_t open = pattern.find('{', at);
    out += pattern.substr(at, open - at);
    if (open == std::string_view::npos) break;
    const size_t close = pattern.find('}', open);
    out += event_field_text(e, pattern.substr(open + 1, close - open - 1));
    at = close + 1;
  }
  return to_truncated_line(out, kMaxLabelLength);
}

bool contains_any(const std::string& kind, std::initializer_list<const char*> words) {
  return std::any_of(words.begin(), words.end(), [&](const char* word) { return contains(kind, word); });
}

}  // namespace

TimelineSymbol timeline_symbol_of(const Event& e) {
  if (const EventDisplayRule* rule = find_display_rule(e)) return rule->mark;
  if (e.source == event_source::kFault) return TimelineSymbol::fault;
  if (contains_any(e.kind,
                   {"panic",  "oops",    "warn",          "lockdep", "kasan", "hung",   "fence", "reset",
                    "crash",  "timeout", "kernel_report", "bug",     "lost",  "error",  "fail",  "stall",
                    "lockup", "sleep",   "leak",          "ubsan",   "oom",   "removed"}))
    return TimelineSymbol::bad;
  if (e.source == event_source::kCase || e.source == event_source::kJudge) return TimelineSymbol::step;
  if (contains_any(e.kind, {"umount", "unmount", "disconnect", "down", "quorum", "conn", "still_up",
                            "stopped", "left"}))
    return TimelineSymbol::info;
  if (contains_any(e.kind, {"ready", "mount", "_up", "recover", "joined"})) return TimelineSymbol::good;
  return TimelineSymbol::hidden;
}

std::string label_of(const Event& e) {
  if (const EventDisplayRule* rule = find_display_rule(e); rule != nullptr && *rule->label != '\0')
    return expand_label(e, rule->label);
  std::string name = e.kind;
  std::replace(name.begin(), name.end(), '_', ' ');
  if (e.is(event_type::kCaseStep))
    for (const char* key : {"text", "name", "step"})
      if (const std::string text = event_field_text(e, key); !text.empty())
        return to_truncated_line(text, kMaxLabelLength);
  for (const char* key : {"title", "cause", "verdict", "decision", "state", "volume", "peer", "text"})
    if (const std::string value = event_field_text(e, key); !value.empty())
      return fmt::format("{}: {}{}", name, std::string_view(key) == "peer" ? "peer " : "",
                         to_truncated_line(value, kMaxLabelLength));
  return name;
}

std::string timeline_lane_of(const Event& e) {
  if (e.source == event_source::kSwitch || e.is(event_type::kNetworkFault) ||
      e.is(event_type::kNetworkFaultOver))
    return "network";
  if (e.source == event_source::kDisk) return "disk";
  const bool belongs_to_case =
      e.source == event_source::kCase || (e.source == event_source::kJudge && !e.is(event_type::kNodeDied));
  return e.node > 0 && !belongs_to_case ? fmt::format("node{}", e.node) : "case";
}

}  // namespace o2lab
