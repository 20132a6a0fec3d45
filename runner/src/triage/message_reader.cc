// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/message_reader.h"

#include <fmt/format.h>

#include <utility>

#include "base/text/strings.h"
#include "incident/recovery_message.h"
#include "triage/message_rules.h"
#include "triage/phrase_set.h"

namespace o2lab {

namespace {

struct MessageRuleIndex {
  MessageRuleIndex() {
    for (const auto table : {fence_message_rules(), membership_message_rules(), kernel_message_rules()}) {
      for (const MessageRule& rule : table) {
        patterns.add(rule.pattern);
        rules.push_back(&rule);
      }
    }
  }
  PhraseSet patterns;
  std::vector<const MessageRule*> rules;
};

std::string part_of_gap(char selector, std::string_view gap) {
  constexpr std::string_view kPunctuation = " \"'(),.:;!";
  // Pacemaker appends details for developers.
  if (selector == '&') return trimmed(gap.substr(0, std::min(gap.find(" | "), gap.find(" (ref="))), " ,.");
  const std::string text = trimmed(gap, kPunctuation);
  if (selector == '^') return trimmed(text.substr(text.rfind(' ') + 1), kPunctuation);
  return trimmed(text.substr(0, text.find_first_of(selector == '#' ? " [." : " [")), kPunctuation);
}

std::string expand_rule_text(std::string_view text, std::string_view message, const PhraseMatch& match) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c != '$' && c != '^' && c != '#' && c != '&') {
      out += c;
      continue;
    }
    const auto gap = static_cast<size_t>(text.at(++i) - '0');
    out += part_of_gap(c, c == '&' && gap == 0 ? message.substr(match.gaps[0].size()) : match.gaps.at(gap));
  }
  return out;
}

/// In the text of a mail, the words of a pattern can occur without the name between them.
bool lacks_a_name(std::string_view text, const PhraseMatch& match) {
  for (size_t at = text.find('$'); at != std::string_view::npos; at = text.find('$', at + 1))
    if (const auto gap = static_cast<size_t>(text[at + 1] - '0');
        gap + 1 < match.gaps.size() && match.gaps[gap] == " ")
      return true;
  return false;
}

std::optional<MessageMeaning> message_by_rule(std::string_view message) {
  static const MessageRuleIndex index;
  const std::optional<PhraseMatch> match = index.patterns.first_match(message);
  // A mail may quote the source code that prints a message.
  if (!match || contains(message, "%s") || contains(message, "%u") || contains(message, "%d"))
    return std::nullopt;
  const MessageRule& rule = *index.rules[match->pattern];
  // The messages of fenced have only common words.
  if (lacks_a_name(rule.text, *match) ||
      (std::string_view(rule.pattern).starts_with("fenced *") && match->gaps[1].size() > 12))
    return std::nullopt;
  const auto expand = [&](const char* text) { return expand_rule_text(text, message, *match); };
  MessageMeaning out{rule.topic, expand(rule.text), expand(rule.subject), rule.effect,
                     expand(rule.also_ends)};
  if (out.text.empty()) return std::nullopt;
  if (rule.step) {
    const std::string node = out.subject.starts_with("fence ") ? part_of_gap('^', out.subject) : expand("$1");
    out.step = {.kind = *rule.step, .text = node};
    if (parse_number<int64_t>(node)) out.step->peer = leading_node_number(node);
  }
  return out;
}

std::optional<int> node_number_after(std::string_view message, std::string_view key) {
  const size_t at = message.find(key);
  return at == std::string_view::npos ? std::nullopt : leading_node_number(message.substr(at + key.size()));
}

}  // namespace

std::optional<int> own_node_number_in(std::string_view message) {
  return node_number_after(message, contains(message, " (me) is the ") ? "Node " : ") on (node ");
}

std::optional<std::pair<std::string, int>> node_name_and_number_in(std::string_view message) {
  static const PhraseSet patterns = [] {
    PhraseSet set;
    set.add("Node * state is now * nodeid=");
    set.add("Node * [*] - state is now");
    set.add("with id= * and/or uname=");
    return set;
  }();
  constexpr std::array<std::pair<size_t, size_t>, 3> kGapsOfNameAndNumber = {{{1, 3}, {1, 2}, {2, 1}}};
  const std::optional<PhraseMatch> match = patterns.first_match(message);
  if (!match) return std::nullopt;
  const auto [name_gap, number_gap] = kGapsOfNameAndNumber.at(match->pattern);
  const std::optional<int> number = leading_node_number(match->gaps[number_gap]);
  if (!number) return std::nullopt;
  return std::pair(part_of_gap('$', match->gaps[name_gap].substr(0, 256)), *number);
}

void ClusterMessageReader::follow_connection(std::string_view message) {
  if (contains(message, "o2dlm: Leaving domain")) has_departed_.set();
  if (contains(message, " leaves domain") || contains(message, " joins domain"))
    if (const std::optional<int> member = node_number_after(message, "Node "))
      has_departed_.set(static_cast<uint8_t>(*member), contains(message, " leaves domain"));
  const std::optional<int> peer = node_number_after(message, "(num ");
  if (!peer) return;
  if (contains(message, "has been idle for")) is_connection_idle_.set(static_cast<uint8_t>(*peer));
  if (!contains(message, "o longer") &&
      (contains(message, "onnected to") || contains(message, "ccepted connection"))) {
    is_connection_idle_.reset(static_cast<uint8_t>(*peer));
    has_departed_.reset(static_cast<uint8_t>(*peer));
  }
}

void ClusterMessageReader::follow_recovery_master(std::string_view message) {
  constexpr size_t kMaxDomains = 500;
  if (contains(message, " (he) is the Recovery Master") && domains_with_other_master_.size() < kMaxDomains)
    domains_with_other_master_.insert(part_of_gap('^', message));
}

std::optional<MessageMeaning> ClusterMessageReader::describe_step(const FailoverEvent& step) {
  using Kind = FailoverEvent::Kind;
  using enum SubjectEffect;
  const std::string peer = step.peer ? std::to_string(static_cast<uint32_t>(*step.peer)) : "?";
  const std::string locks = "locks " + step.volume,
                    journal = fmt::format("journal {} of {}", step.journal, step.volume);
  switch (step.kind) {
    case Kind::node_down:
      has_eviction_ = true;
      if (step.peer) has_departed_.set(static_cast<uint8_t>(*step.peer));
      return MessageMeaning{
          LogTopic::death,
          fmt::format("node {} was evicted: its {}heartbeat stopped; its own console has the cause", peer,
                      is_connection_idle_[static_cast<uint8_t>(step.peer.value_or(0))]
                          ? "connection timed out and its "
                          : ""),
          "member " + peer, sets, fmt::format("link {0}|wait {0}", peer)};
    case Kind::node_up:
      return MessageMeaning{LogTopic::member, fmt::format("node {} has joined {}", peer, step.volume),
                            "member " + peer, sets};
    case Kind::member_removed:
      return MessageMeaning{
          LogTopic::recovery,
          fmt::format("node {} has unmounted or died: lock recovery began in {}", peer, step.volume), locks,
          begins, "member " + peer};
    case Kind::lock_recovery_began:
      domains_with_other_master_.erase(step.volume);
      return MessageMeaning{LogTopic::recovery,
                            fmt::format("lock recovery for node {} began in {}", peer, step.volume), locks,
                            begins};
    case Kind::lock_recovery_ended:
      if (domains_with_other_master_.erase(step.volume) > 0)
        return MessageMeaning{.topic = LogTopic::recovery,
                              .text = "this node leaves the lock recovery to its leader in " + step.volume,
                              .subject = locks,
                              .effect = clears,
                              .is_end_on_non_master = true};
      return MessageMeaning{LogTopic::recovery, "lock recovery ended in " + step.volume, locks, clears,
                            "fence wait|quorum wait"};
    case Kind::replay_began:
      if (has_eviction_ && step.peer)
        return MessageMeaning{LogTopic::recovery,
                              fmt::format("the replay of {} for node {} began", journal, peer), journal,
                              begins};
      // With fs/dlm, the replay is the kernel's only sign of a death.
      return MessageMeaning{
          LogTopic::death,
          step.peer
              ? fmt::format("node {} died or was fenced: this node replays its journal", peer)
              : fmt::format("the node with {} died or was fenced: this node replays that journal", journal),
          journal, begins};
    case Kind::replay_ended:
      return MessageMeaning{LogTopic::recovery, fmt::format("the replay of {} ended", journal), journal,
                            ends};
    default:
      return std::nullopt;
  }
}

std::optional<MessageMeaning> ClusterMessageReader::read(std::string_view message) {
  follow_connection(message);
  follow_recovery_master(message);
  if (std::optional<FailoverEvent> step = parse_recovery_message(message); step && !contains(message, "%")) {
    std::optional<MessageMeaning> out = describe_step(*step);
    if (out) out->step = std::move(step);
    return out;
  }
  std::optional<MessageMeaning> out = message_by_rule(message);
  if (out && out->effect == SubjectEffect::precedes &&
      has_departed_[static_cast<uint8_t>(node_number_after(message, "(num ").value_or(0))])
    out->effect = SubjectEffect::none;
  if (out && out->subject == kOwnFenceSubject &&
      std::exchange(has_fence_reason_, out->effect != SubjectEffect::ends) && !has_fence_reason_)
    return std::nullopt;
  return out;
}

}  // namespace o2lab
