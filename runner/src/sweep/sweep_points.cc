// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_points.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/pattern.h"

namespace o2lab {

NLOHMANN_JSON_SERIALIZE_ENUM(PointOutcome, {{PointOutcome::not_run, "not_run"},
                                            {PointOutcome::passed, "passed"},
                                            {PointOutcome::failed, "failed"},
                                            {PointOutcome::known, "known"},
                                            {PointOutcome::not_reached, "not_reached"}})

namespace {

enum PointRank { kWithinBroadcast, kRequestOrWrite, kReply, kFurtherOccurrence };
using Recording = std::span<const ClusterMessage>;

/// The lock names of OCFS2 start with a letter for the type, and those of GFS2 with a number.
constexpr std::pair<const char*, const char*> kLockTypes[] = {{"lock=N*", "dentry"},
                                                              {"lock=O*", "open"},
                                                              {"lock=M*", "inode"},
                                                              {"lock=5/*", "open"},
                                                              {"lock=2/*", "inode"}};

/// Lock names and modes are left out, because they differ between runs.
FaultTrigger trigger_for_kind_of(const ClusterMessage& message) {
  if (message.to == 0) return before_write(message.kind);
  FaultTrigger out = before_message(message.kind);
  out.is_reply = message.is_reply;
  for (const char* key : {"for", "class", "type", "stage"})
    if (message.fields.contains(key)) out = out.with(fmt::format("{}={}", key, message.field(key)));
  return out;
}

/// Returns the trigger for a message after the `earlier` ones of its kind. It names the sender only if it
/// must, because another node may have that role in the next run.
FaultTrigger trigger_for(const FaultTrigger& kind, const ClusterMessage& message, Recording earlier) {
  const auto own = std::ranges::count(earlier, message.from, &ClusterMessage::from);
  return kind.from(own == std::ssize(earlier) ? 0 : message.from).nth(static_cast<int>(own) + 1);
}

std::string point_name_of(const FaultTrigger& trigger) {
  std::string out = trigger.kind + (trigger.is_reply ? "-reply" : "");
  for (const std::string& condition : trigger.conditions)
    if (const auto* type =
            std::ranges::find(kLockTypes, condition, [](const auto& one) { return std::string(one.first); });
        type != std::end(kLockTypes))
      out += fmt::format("-{}", type->second);
    else if (condition != "class=other")
      out += (condition.starts_with("stage=") ? "-stage_" : "-") + condition.substr(condition.find('=') + 1);
  if (trigger.sender != 0) out += fmt::format("-from{}", trigger.sender);
  if (trigger.occurrence != 1) out += fmt::format("-nth{}", trigger.occurrence);
  return out + (trigger.moment == FaultTrigger::Moment::after ? "-after" : "");
}

/// Returns how many other nodes have just got the same request from this sender.
size_t position_in_broadcast(const ClusterMessage& message, Recording earlier) {
  if (message.is_reply || message.to == 0) return 0;
  std::set<int> receivers{message.to};
  for (auto one = earlier.rbegin(); one != earlier.rend(); ++one)
    if (one->from == message.from && (one->fields != message.fields || !receivers.insert(one->to).second))
      break;
  return receivers.size() - 1;
}

std::vector<NodeRole> recovery_masters_for(const ClusterMessage& message, const PointRules& rules) {
  if (rules.recovery_master.empty()) return {NodeRole()};
  if (rules.recovery_master == "receiver" && message.to == 0) return {message.from == 1 ? 2 : 1};
  if (rules.recovery_master != "each") return {NodeRole::named(rules.recovery_master)};
  std::vector<NodeRole> out{NodeRole::all()};
  for (int node = 1; node <= rules.nodes; ++node)
    if (node != message.from) out.emplace_back(node);
  return out;
}

bool is_in_focus(const std::string& kind, const PointRules& rules) {
  return rules.is_exhaustive || std::ranges::any_of(rules.focus, [&](const std::string& pattern) {
           return wildcard_matches(pattern, kind);
         });
}

using AddPoint = std::function<void(const ClusterMessage&, const FaultTrigger&, int rank)>;

/// With a `condition`, considers only the messages that meet it.
void add_merged_points(Recording recording, const PointRules& rules, const std::string& condition,
                       const AddPoint& add) {
  constexpr size_t kRunsPerWriteClass = 2;
  const auto kind_of = [&](const ClusterMessage& message) {
    return condition.empty() ? trigger_for_kind_of(message) : trigger_for_kind_of(message).with(condition);
  };
  std::map<std::string, std::vector<ClusterMessage>> by_kind;
  std::set<std::tuple<std::string, std::pair<int, int>, int, size_t>> covered;
  std::map<std::string, size_t> write_runs;
  std::string last_write, last_request;
  for (const ClusterMessage& message : recording) {
    const std::string kind = point_name_of(kind_of(message));
    if (!trigger_matches(kind_of(message), message) || !is_in_focus(kind, rules)) continue;
    std::vector<ClusterMessage>& earlier = by_kind[kind];
    const size_t position = position_in_broadcast(message, earlier);
    bool is_new = false;
    if (message.to == 0) {
      is_new = std::exchange(last_write, kind) != kind &&
               (++write_runs[kind] <= kRunsPerWriteClass || rules.is_exhaustive);
    } else {
      if (!message.is_reply) last_request = kind;
      const std::pair nodes = rules.is_exhaustive ? std::pair(message.from, message.to) : std::pair(0, 0);
      // The master of a resource and the other nodes reply differently, and only the master has more to send.
      const int status = rules.is_exhaustive || message.kind == "MASTER_REQUEST" ? message.status : 0;
      is_new = covered.emplace(kind, nodes, status, position).second;
    }
    if (is_new)
      add(message, trigger_for(kind_of(message), message, earlier),
          position > 0 && position == earlier.size() ? kWithinBroadcast
          : !earlier.empty()                         ? kFurtherOccurrence
          : message.is_reply                         ? kReply
                                                     : kRequestOrWrite);
    earlier.push_back(message);
  }
  for (const auto& [kind, messages] : by_kind) {
    FaultTrigger last = trigger_for(kind_of(messages.back()), messages.back(),
                                    Recording(messages).first(messages.size() - 1));
    if (rules.is_exhaustive) add(messages.back(), last, kFurtherOccurrence);
    // No later message stands for a death just after the exchange.
    last.moment = FaultTrigger::Moment::after;
    if (kind == last_request) add(messages.back(), last, kRequestOrWrite);
  }
}

}  // namespace

std::vector<SweepPoint> derive_points(const std::vector<ClusterMessage>& recording, const PointRules& rules) {
  std::vector<SweepPoint> out;
  const AddPoint add = [&](const ClusterMessage& message, const FaultTrigger& trigger, int rank) {
    for (const NodeRole& master : recovery_masters_for(message, rules)) {
      const bool is_default = master == NodeRole() || rules.recovery_master == "receiver";
      const std::string name = point_name_of(trigger) + (is_default ? "" : "-master_" + master.name());
      if (std::ranges::count(out, name, &SweepPoint::name) == 0)
        out.push_back({name, trigger.recovered_by(master), rank});
    }
  };
  add_merged_points(recording, rules, "", add);
  for (const auto& type : kLockTypes) add_merged_points(recording, rules, type.first, add);
  // Any survivor may replay the journal in the next run, so these writes are counted over all nodes.
  std::map<std::string, int> writes;
  for (const ClusterMessage& message : recording)
    if (rules.has_recovery && message.to == 0 && is_in_focus(message.kind, rules))
      add(message, before_write(message.kind).nth(++writes[message.kind]), kFurtherOccurrence);
  return out;
}

std::vector<SweepPoint> derive_reset_points(const std::vector<ClusterMessage>& recording) {
  std::vector<SweepPoint> out;
  std::map<std::string, std::vector<ClusterMessage>> by_kind;
  std::set<std::pair<std::string, size_t>> covered;
  for (const ClusterMessage& message : recording) {
    if (message.to == 0) continue;
    const FaultTrigger kind = trigger_for_kind_of(message);
    std::vector<ClusterMessage>& earlier = by_kind[point_name_of(kind)];
    if (covered.emplace(point_name_of(kind), position_in_broadcast(message, earlier)).second) {
      const FaultTrigger trigger = trigger_for(kind, message, earlier);
      out.push_back({.name = "reset-" + point_name_of(trigger),
                     .trigger = trigger,
                     .rank = earlier.empty() ? kRequestOrWrite : kFurtherOccurrence,
                     .disturbance = Disturbance::reset});
    }
    earlier.push_back(message);
  }
  return out;
}

std::vector<SweepPoint> derive_hold_points(const std::vector<ClusterMessage>& recording,
                                           const PointRules& rules) {
  std::vector<SweepPoint> out;
  const auto add = [&](const FaultTrigger& trigger, int rank) {
    out.push_back({.name = fmt::format("hold-{}-to{}{}", point_name_of(trigger), trigger.receiver,
                                       trigger.holds_rivals ? "-rivals" : ""),
                   .trigger = trigger,
                   .rank = rank,
                   .disturbance = Disturbance::hold,
                   .stall_seconds = rules.stall_seconds});
  };
  const auto meets_event = [&](const ClusterMessage& message) {
    return message.from == rules.event_node || message.to == rules.event_node;
  };
  std::set<std::string> kinds_at_event;
  for (const ClusterMessage& message : recording)
    if (meets_event(message)) kinds_at_event.insert(point_name_of(trigger_for_kind_of(message)));
  const auto role_of = [&](int node) { return rules.is_exhaustive || node == rules.event_node ? node : 0; };
  std::map<std::tuple<std::string, int, int>, int> in_role, between_nodes;
  for (const ClusterMessage& message : recording) {
    const std::string kind = point_name_of(trigger_for_kind_of(message));
    if (message.to == 0 || !is_in_focus(kind, rules) ||
        (!rules.is_exhaustive && !meets_event(message) && kinds_at_event.contains(kind)))
      continue;
    const FaultTrigger trigger = trigger_for_kind_of(message)
                                     .from(message.from)
                                     .to(message.to)
                                     .nth(++between_nodes[{kind, message.from, message.to}]);
    // The first reply of a master to a flock only creates the lock, and the second grants it.
    const int wanted =
        message.field("class") == "flock" && message.field("type") == "ast" && !message.is_reply ? 2 : 1;
    if (++in_role[{kind, role_of(message.from), role_of(message.to)}] > wanted) continue;
    add(trigger, message.is_reply ? kReply : kRequestOrWrite);
    if (message.from == rules.event_node && !message.is_reply && trigger.occurrence == 1)
      add(trigger.with_rivals(), kRequestOrWrite);
  }
  return out;
}

ArmedFault SweepPoint::fault() const {
  ArmedFault out{.trigger = trigger.in_section(), .resets = disturbance == Disturbance::reset};
  if (disturbance == Disturbance::kill)
    out.victim = trigger.is_write() ? NodeRole::writer() : NodeRole::sender();
  if (out.stalls()) out.hold_time = std::chrono::seconds(stall_seconds);
  return out;
}

void to_json(nlohmann::json& out, const SweepPoint& point) {
  out = {{"name", point.name},
         {"trigger", point.trigger},
         {"rank", point.rank},
         {"scenario", point.scenario},
         {"outcome", point.outcome},
         {"cause", point.cause},
         {"disturbance", point.disturbance}};
  if (point.stall_seconds != 0) out["stall_seconds"] = point.stall_seconds;
  if (point.visits != 0) out["visits"] = point.visits;
}

void from_json(const nlohmann::json& in, SweepPoint& point) {
  point = {in.at("name"),
           in.at("trigger"),
           in.at("rank"),
           in.at("scenario"),
           in.at("outcome"),
           in.at("cause"),
           in.value("disturbance", Disturbance::kill),
           in.value("stall_seconds", 0),
           in.value("visits", 0)};
}

}  // namespace o2lab
