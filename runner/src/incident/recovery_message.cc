// SPDX-License-Identifier: GPL-2.0-or-later
#include "incident/recovery_message.h"

#include "base/text/strings.h"

namespace o2lab {
namespace {

std::string_view text_after(std::string_view line, std::string_view marker) {
  const size_t at = line.find(marker);
  return at == std::string_view::npos ? std::string_view() : line.substr(at + marker.size());
}

std::string word_after(std::string_view line, std::string_view marker) {
  const std::string_view rest = text_after(line, marker);
  return std::string(rest.substr(0, rest.find_first_of(" \r\n")));
}

std::optional<int> number_after(std::string_view line, std::string_view marker) {
  return leading_node_number(text_after(line, marker));
}

std::optional<FailoverEvent> parse_o2dlm_message(std::string_view line) {
  using Kind = FailoverEvent::Kind;
  const std::string domain = word_after(line, " domain ");
  if (const std::optional<int> peer = number_after(line, "dlm has evicted node "))
    return FailoverEvent{Kind::node_down, peer, domain};
  if (contains(line, " joins domain "))
    return FailoverEvent{Kind::node_up, number_after(line, "dlm: Node "), domain};
  if (contains(line, "Begin recovery on domain "))
    return FailoverEvent{Kind::lock_recovery_began, number_after(line, " for node "), domain};
  if (contains(line, "End recovery on domain ")) return FailoverEvent{Kind::lock_recovery_ended, {}, domain};
  return std::nullopt;
}

std::optional<FailoverEvent> parse_lockspace_message(std::string_view line) {
  using Kind = FailoverEvent::Kind;
  const std::string_view message = text_after(line, "dlm: ");
  const std::string lockspace(message.substr(0, message.find(": ")));
  if (const std::optional<int> peer = number_after(message, ": remove member "))
    return FailoverEvent{Kind::member_removed, peer, lockspace};
  if (const std::optional<int> peer = number_after(message, ": add member "))
    return FailoverEvent{Kind::node_up, peer, lockspace};
  if ((contains(message, ": dlm_recover ") || contains(message, ": recover ")) &&
      contains(message, " done: "))
    return FailoverEvent{Kind::lock_recovery_ended, {}, lockspace};
  return std::nullopt;
}

std::optional<FailoverEvent> parse_replay_message(std::string_view line) {
  using Kind = FailoverEvent::Kind;
  if (const std::optional<int> peer = number_after(line, " replay journal (node "))
    return FailoverEvent{contains(line, "Begin replay") ? Kind::replay_began : Kind::replay_ended, peer,
                         word_after(line, " on device "), number_after(line, ", slot ").value_or(0)};
  const std::optional<int> journal = number_after(line, ": jid=");
  if (!journal) return std::nullopt;
  // GFS2 appends the journal of the logging node to the name of the volume.
  const std::string id = word_after(line, "fsid=");
  const std::string volume = id.substr(0, id.rfind('.'));
  if (contains(line, ": Replaying journal..."))
    return FailoverEvent{Kind::replay_began, {}, volume, *journal};
  if (contains(line, ": Journal replayed in "))
    return FailoverEvent{Kind::replay_ended, {}, volume, *journal};
  return std::nullopt;
}

}  // namespace

std::optional<int> leading_node_number(std::string_view text) {
  const std::optional<int64_t> number =
      parse_number<int64_t>(text.substr(0, text.find_first_not_of("0123456789", 1)));
  return number ? std::optional(static_cast<int>(*number)) : std::nullopt;
}

bool is_about_dlmfs_domain(std::string_view line) {
  constexpr size_t kUuidDigits = 32;
  const std::string domain = word_after(line, " domain ");
  return !domain.empty() &&
         (domain.size() != kUuidDigits || domain.find_first_not_of("0123456789ABCDEF") != std::string::npos);
}

std::optional<FailoverEvent> parse_recovery_message(std::string_view line) {
  if (contains(line, "journal") || contains(line, "Journal"))
    if (std::optional<FailoverEvent> event = parse_replay_message(line)) return event;
  if (!contains(line, "dlm")) return std::nullopt;
  // Older kernels use the name of the module.
  if (contains(line, "o2dlm") || contains(line, "ocfs2_dlm")) return parse_o2dlm_message(line);
  return parse_lockspace_message(line);
}

}  // namespace o2lab
