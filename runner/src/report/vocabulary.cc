// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/vocabulary.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include "base/strings.h"
#include "base/valid_text.h"
#include "report/text.h"

namespace o2lab {
namespace {

constexpr size_t kMaxLabelLength = 120;

/// Defines how one type of event is displayed in the timeline. The first rule whose type and condition match
/// an event applies. The condition tests a field of the event: "key=value" for equality, "key~text" for a
/// substring, or empty to match always. In the label, {field} is replaced by the value of that field. If the
/// label is empty, label_of() builds one from the event's kind.
struct Rule {
  EventType type;
  const char* condition;
  Mark mark;
  const char* label;
};

constexpr Rule kRules[] = {
    {event_type::kGuestClock, "", Mark::hidden, ""},
    // Hide the membership and connection events that only replay the state saved in a checkpoint.
    {event_type::kMembershipChange, "restored=true", Mark::hidden,
     "node {node} was {event} at the checkpoint"},
    {event_type::kConnection, "restored=true", Mark::hidden,
     "connection to node {node} was {event} at the checkpoint"},
    {event_type::kHeartbeat, "errno~-", Mark::bad, "heartbeat fails: {errno}"},
    {event_type::kHeartbeat, "", Mark::hidden, ""},
    {event_type::kTraceMarker, "", Mark::hidden, ""},
    {event_type::kTraceLine, "", Mark::hidden, ""},
    {event_type::kMembershipChange, "class=region", Mark::hidden, "region {region}: node {node} {event}"},
    {event_type::kMembershipChange, "event=up", Mark::good, "node {node} is up"},
    {event_type::kMembershipChange, "event=down", Mark::info, "node {node} is down"},
    {event_type::kConnection, "event=up", Mark::good, "connected to node {node}"},
    {event_type::kConnection, "event=connecting", Mark::hidden, "connecting to node {node}"},
    {event_type::kConnection, "event=idle", Mark::info, "node {node} is silent"},
    {event_type::kConnection, "event=expired", Mark::info, "node {node} was silent too long"},
    {event_type::kConnection, "event=still_up", Mark::info,
     "node {node} is silent, but its disk heartbeat continues"},
    {event_type::kConnection, "event=shutdown", Mark::info, "connection to node {node} ends ({errno})"},
    {event_type::kConnection, "event=down", Mark::info, "connection to node {node} is down"},
    {event_type::kConnection, "", Mark::info, "connection to node {node}: {event} ({errno})"},
    {event_type::kQuorumDecision, "verdict=stay", Mark::info,
     "quorum: stays, {connected} of {heartbeating} connected ({reason})"},
    {event_type::kQuorumDecision, "", Mark::bad,
     "quorum: {verdict}, {connected} of {heartbeating} connected ({reason})"},
    {event_type::kHeartbeatNegotiation, "", Mark::info, "timeout negotiation with node {peer}: {event}"},
    {event_type::kHandshakeRefused, "", Mark::bad, "refuses node {node}: {parameter} {theirs}, own {ours}"},
    {event_type::kNodeReady, "title~woken", Mark::good, "resumed from the checkpoint"},
    {event_type::kNodeReady, "", Mark::good, "booted"},
    {event_type::kQuorumDecisionLine, "title~not fencing", Mark::info, "quorum: {title}"},
    {event_type::kQuorumDecisionLine, "", Mark::bad, "quorum: {title}"},
    {event_type::kSelfFence, "", Mark::bad, "fences itself"},
    {event_type::kConsoleLine, "text~Begin replay journal", Mark::info, "replays a journal"},
    {event_type::kConsoleLine, "text~End replay journal", Mark::good, "journal replayed"},
    {event_type::kConsoleLine, "text~Begin recovery on domain", Mark::info, "recovers the lock domain"},
    {event_type::kConsoleLine, "text~End recovery on domain", Mark::good, "lock domain recovered"},
    {event_type::kConsoleLine, "text~ocfs2: Mounting device", Mark::good, "mounted"},
    {event_type::kConsoleLine, "text~ocfs2: Unmounting device", Mark::info, "unmounted"},
    {event_type::kConsoleLine, "", Mark::hidden, ""},
    {event_type::kPowerOn, "restored=true", Mark::hidden, "starts from the checkpoint"},
    {event_type::kPowerOn, "", Mark::info, "power on"},
    {event_type::kCheckpointRestored, "", Mark::hidden, "restored from checkpoint {checkpoint}"},
    {event_type::kNoCheckpoint, "", Mark::info, "nodes boot, because no checkpoint can be used: {why}"},
    {event_type::kCheckpointMade, "", Mark::hidden, "checkpoint {key} made: {what}"},
    {event_type::kPowerOff, "", Mark::info, "power off"},
    {event_type::kSshReady, "", Mark::hidden, ""},
    {event_type::kVolumeUuid, "", Mark::hidden, ""},
    {event_type::kNodeGone, "", Mark::hidden, ""},  // the judge's event "death" gives the cause
    {event_type::kDeath, "cause=host_power", Mark::info, "is off"},
    {event_type::kDeath, "", Mark::bad, "dies: {cause}"},
    {event_type::kExpectedDeath, "", Mark::hidden, ""},
    {event_type::kAudit, "findings=[]", Mark::hidden, "audit {name}: {looked_at}"},
    {event_type::kAudit, "", Mark::bad, "audit {name}: {findings}"},
    {event_type::kCaseStarted, "", Mark::hidden, ""},
    {event_type::kCaseBody, "", Mark::step, "cluster is ready, the case begins"},
    {event_type::kCaseEnded, "", Mark::step, "case ended: {verdict}"},
    {event_type::kCaseInterval, "ok=false", Mark::bad, "{name}: {seconds} s, out of bounds"},
    {event_type::kCaseInterval, "", Mark::good, "{name}: {seconds} s"},
    {event_type::kCaptureStarted, "", Mark::hidden, ""},
    {event_type::kCaptureStopped, "", Mark::hidden, ""},
    {event_type::kLinkPolicy, "drop=true", Mark::fault, "drops {from} to {to}"},
    {event_type::kLinkPolicy, "reset=true", Mark::fault, "resets {from} to {to}"},
    {event_type::kLinkPolicy, "", Mark::hidden, "frames from {from} to {to}: policy changed"},
    {event_type::kDiskHang, "", Mark::fault, "disk hangs: {disk}"},
    {event_type::kDiskReleased, "", Mark::fault, "disk resumes: {disk}"},
    {event_type::kFailWritesOn, "", Mark::fault, "writes start to fail"},
    {event_type::kFailWritesOff, "", Mark::fault, "writes succeed again"},
    {event_type::kLoseWritesOn, "", Mark::hidden, ""},
    {event_type::kLoseWritesOff, "", Mark::hidden, ""},
    {event_type::kDiskFaultOn, "fault=delay", Mark::fault,
     "{disk}: delay of {of}, {operations}, by {delay_ms} ± {jitter_ms} ms"},
    {event_type::kDiskFaultOn, "fault=rate", Mark::fault,
     "{disk}: {of}, {operations}, no faster than {bytes_per_second} bytes a second"},
    {event_type::kDiskFaultOn, "", Mark::fault, "{disk}: {fault} of {of}, {operations}"},
    {event_type::kDiskFaultOff, "", Mark::fault, "over: {disk}: {fault} of {of}"},
    {event_type::kNetworkFault, "", Mark::fault, "{text}"},
    {event_type::kNetworkFaultOver, "", Mark::fault, "over: {text}"},
    {event_type::kClockStep, "seconds~-", Mark::fault, "clock stepped by {seconds} s"},
    {event_type::kClockStep, "", Mark::fault, "clock stepped by +{seconds} s"},
    {event_type::kClockDriftOn, "", Mark::fault, "clock drifts by {percent} %"},
    {event_type::kCpuSlowOn, "", Mark::fault, "gets {percent} % of a CPU"},
    {event_type::kMemoryTaken, "", Mark::fault, "memory is taken except {left_mib} MiB"},
    {event_type::kPowerCut, "", Mark::fault, "power cut"},
    {event_type::kDiskPowerCut, "", Mark::fault,
     "{disk} loses power: of {unflushed} writes not flushed, {lost} are lost and {torn} torn"},
    {event_type::kProgramSignalled, "", Mark::fault, "{program} gets SIG{signal}"},
    {event_type::kPowerRequested, "", Mark::info, "node {by} asks for power {action}"},
    {event_type::kPowerDone, "answer=ok", Mark::good, "power {action} confirmed to node {by}"},
    {event_type::kPowerDone, "", Mark::bad, "power {action} for node {by}: {answer}"},
    {event_type::kSbdMessage, "", Mark::info, "node {from} sends {what} by sbd"},
    {event_type::kSbdMessageEffective, "kills=true", Mark::good,
     "sbd {what} from node {from} has taken effect"},
    {event_type::kSbdMessageEffective, "", Mark::hidden, ""},
    {event_type::kPowerSupply, "", Mark::fault, "the power switch {supply}"},
    {event_type::kSshCommand, "", Mark::hidden, ""},
    {event_type::kDomainStarted, "", Mark::hidden, ""},
    {event_type::kDomainResumed, "", Mark::hidden, ""},
    {event_type::kDomainSuspended, "", Mark::info, "suspended"},
    {event_type::kDomainStopped, "", Mark::hidden, ""},
    {event_type::kDomainShutdown, "", Mark::hidden, ""},
};

std::string value_of(const Event& e, std::string_view key) {
  if (!e.fields.is_object()) return "";
  const auto found = e.fields.find(std::string(key));
  if (found == e.fields.end()) return "";
  if (found->is_number_float()) return fmt::format("{:.3f}", found->get<double>());
  return found->is_string() ? found->get<std::string>() : json_text(*found);
}

bool condition_matches(const Event& e, std::string_view condition) {
  if (condition.empty()) return true;
  const size_t at = condition.find_first_of("=~");
  const std::string value = value_of(e, condition.substr(0, at));
  const std::string_view wanted = condition.substr(at + 1);
  return condition[at] == '=' ? value == wanted : contains(value, wanted);
}

const Rule* rule_of(const Event& e) {
  static const auto by_kind = [] {
    std::unordered_map<std::string, std::vector<const Rule*>> out;
    for (const Rule& rule : kRules) out[rule.type.kind].push_back(&rule);
    return out;
  }();
  const auto rules = by_kind.find(e.kind);
  if (rules == by_kind.end()) return nullptr;
  for (const Rule* rule : rules->second)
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
    out += value_of(e, pattern.substr(open + 1, close - open - 1));
    at = close + 1;
  }
  return one_line(out, kMaxLabelLength);
}

bool contains_any(const std::string& kind, std::initializer_list<const char*> words) {
  return std::any_of(words.begin(), words.end(), [&](const char* word) { return contains(kind, word); });
}

}  // namespace

Mark mark_of(const Event& e) {
  if (const Rule* rule = rule_of(e)) return rule->mark;
  if (e.source == event_source::kFault) return Mark::fault;
  if (contains_any(e.kind,
                   {"panic",  "oops",    "warn",          "lockdep", "kasan", "hung",   "fence", "reset",
                    "crash",  "timeout", "kernel_report", "bug",     "lost",  "error",  "fail",  "stall",
                    "lockup", "sleep",   "leak",          "ubsan",   "oom",   "removed"}))
    return Mark::bad;
  if (e.source == event_source::kCase || e.source == event_source::kJudge) return Mark::step;
  if (contains_any(e.kind, {"umount", "unmount", "disconnect", "down", "quorum", "conn", "still_up",
                            "stopped", "left"}))
    return Mark::info;
  if (contains_any(e.kind, {"ready", "mount", "_up", "recover", "joined"})) return Mark::good;
  return Mark::hidden;
}

std::string label_of(const Event& e) {
  if (const Rule* rule = rule_of(e); rule != nullptr && *rule->label != '\0')
    return expand_label(e, rule->label);
  std::string name = e.kind;
  std::replace(name.begin(), name.end(), '_', ' ');
  if (e.is(event_type::kCaseStep))
    for (const char* key : {"text", "name", "step"})
      if (const std::string text = value_of(e, key); !text.empty()) return one_line(text, kMaxLabelLength);
  for (const char* key : {"title", "cause", "verdict", "decision", "state", "volume", "peer", "text"})
    if (const std::string value = value_of(e, key); !value.empty())
      return fmt::format("{}: {}{}", name, std::string_view(key) == "peer" ? "peer " : "",
                         one_line(value, kMaxLabelLength));
  return name;
}

std::string lane_of(const Event& e) {
  if (e.source == event_source::kSwitch || e.is(event_type::kNetworkFault) ||
      e.is(event_type::kNetworkFaultOver))
    return "wire";
  if (e.source == event_source::kDisk) return "disk";
  const bool belongs_to_case =
      e.source == event_source::kCase || (e.source == event_source::kJudge && !e.is(event_type::kDeath));
  return e.node > 0 && !belongs_to_case ? fmt::format("node{}", e.node) : "case";
}

}  // namespace o2lab
