// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/fence_messages.h"

#include <fmt/format.h>

#include <utility>

#include "base/pattern.h"
#include "base/strings.h"

namespace o2lab {

namespace {

struct FenceRule {
  std::string_view keyword;  ///< spares most lines the regular expression
  Pattern pattern;
  const char* description;
};

std::optional<std::string> fence_by_rule(const std::string& message) {
  static const FenceRule rules[] = {
      {"will be fenced", Pattern(R"([Nn]ode (\S+) will be fenced(?::| because) (.*))"),
       "Pacemaker decided to fence $1: $2"},
      {"wants to fence", Pattern(R"(Client ([^. ]+)\S* wants to fence \(\w+\) '?([^' ]+))"),
       "$1 asked Pacemaker to fence $2"},
      {"Operation ",
       Pattern(
           R"(Operation '?(reboot|off)'? (?:of|targeting) (\S+) (?:by|on) (\S+) for ([^.@ ]+)[^@ ]*(?:@| at )([^.: ]+)\S*: (.*))"),
       "fence ($1) of $2 by $3, requested by $4 on $5: $6"},
      {"Peer ", Pattern(R"(Peer (\S+) was (not )?terminated \((\w+)\)( by \S+(?= ))?)"),
       "$1 was $2fenced ($3)$4"},
      {"fence request ", Pattern(R"(fence request (\d+) pid)"), "dlm_controld requested a fence of node $1"},
      {"fenced", Pattern(R"(fenced\S* +fencing node "?([^" ]+))"), "fenced started to fence $1"},
      {"fenced", Pattern(R"(fenced\S* +fence "?([^" ]+)\S* (success|failed))"), "fence of $1: $2"},
      {"Replaying journal", Pattern(R"(fsid=(\S+)\.\w+: jid=(\d+): Replaying journal)"),
       "the node with journal $2 of $1 died or was fenced: this node replays that journal"},
      {"Received command ", Pattern(R"(Received command (reset|off|crashdump) from (\S+))"),
       "this node was fenced ($1) by $2 through sbd"},
  };
  constexpr size_t kMaxRegexInput = 400;
  for (const FenceRule& rule : rules)
    if (contains(message, rule.keyword))
      if (const auto match = rule.pattern.find_first(message.substr(0, kMaxRegexInput)))
        return rule.pattern.replace_all(match->groups[0], rule.description);
  return std::nullopt;
}

template <class Number = uint8_t>
std::optional<Number> node_number_after(std::string_view message, std::string_view key) {
  const size_t at = message.find(key);
  if (at == std::string_view::npos) return std::nullopt;
  message.remove_prefix(at + key.size());
  return parse_number<Number>(message.substr(0, message.find_first_of(" ,)")));
}

}  // namespace

std::optional<std::string> FenceTracker::on_report(const KernelReport& report) {
  // The reason counts as the fence, because the node resets before its last message reaches a disk.
  const auto self_fence = [&](const char* cause) {
    has_reason_ = true;
    return fmt::format("this node fenced itself ({}): {}", cause, report.title);
  };
  if (report.kind == ReportKind::o2hb_write_timeout) return self_fence("disk timeout");
  if (report.kind == ReportKind::own_link_removed) return self_fence("membership");
  if (report.kind == ReportKind::quorum_decision && report.title.starts_with("fencing"))
    return self_fence("quorum");
  if (report.kind == ReportKind::ocfs2_fence && !std::exchange(has_reason_, false))
    return "this node fenced itself; the reason is not in the log";
  return std::nullopt;
}

std::optional<std::string> FenceTracker::on_o2cb_message(std::string_view message) {
  if (const auto peer = node_number_after(message, "(num ")) {
    if (contains(message, "has been idle for")) is_connection_idle_.set(*peer);
    if (!contains(message, "o longer") &&
        (contains(message, "onnected to") || contains(message, "ccepted connection")))
      is_connection_idle_.reset(*peer);
  }
  // With fs/dlm, the replay is the kernel's only sign of a death.
  if (const auto dead = node_number_after<int64_t>(message, "Begin replay journal (node ");
      dead && !has_eviction_)
    return fmt::format("node {} died or was fenced: this node replays its journal", *dead);
  const auto peer = node_number_after(message, "dlm has evicted node ");
  if (!peer) return std::nullopt;
  has_eviction_ = true;
  return fmt::format("node {} was evicted: its {}heartbeat stopped; its own console has the cause", *peer,
                     is_connection_idle_[*peer] ? "connection timed out and its " : "");
}

std::optional<std::string> FenceTracker::on_message(const std::string& message) {
  if (std::optional<std::string> eviction = on_o2cb_message(message)) return eviction;
  return fence_by_rule(message);
}

}  // namespace o2lab
