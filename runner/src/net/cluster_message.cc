// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/cluster_message.h"

#include <fmt/format.h>

#include "base/text/strings.h"
#include "net/tcp_segment.h"

namespace o2lab {

std::string ClusterMessage::field(const std::string& key) const {
  const auto found = fields.find(key);
  return found == fields.end() ? "" : found->second;
}

std::string ClusterMessage::text() const {
  std::string out = (is_reply ? "reply to " : "") + kind;
  if (fields.contains("lock")) out += " " + field("lock");
  for (const auto& [key, value] : fields)
    if (key != "lock" && key != "class") out += fmt::format(" {}={}", key, value);
  return out;
}

const MessageProtocol* protocol_on_port(uint16_t port) {
  for (const MessageProtocol* protocol : {&o2net_protocol(), &dlm_protocol()})
    if (protocol->port == port) return protocol;
  return nullptr;
}

std::string lock_mode_name(int mode) {
  constexpr const char* kNames[] = {"NL", "CR", "CW", "PR", "PW", "EX"};
  return mode >= 0 && mode < std::ssize(kNames) ? kNames[mode] : std::to_string(mode);
}

std::string printable_lock_name(Frame name) {
  constexpr size_t kDentryTextBytes = 17, kDentryBytes = 26;
  if (name.size() >= kDentryBytes && byte_at(name, 0) == 'N' && byte_at(name, kDentryTextBytes) == 0)
    return fmt::format("{}{:08x}", printable_lock_name(name.first(kDentryTextBytes)),
                       read_be32(name, kDentryBytes - 4));
  std::string text;
  for (size_t i = 0; i < name.size() && byte_at(name, i) != 0; ++i)
    text += byte_at(name, i) >= ' ' && byte_at(name, i) <= '~' ? static_cast<char>(name[i]) : '?';
  // GFS2 pads the type and the number of a glock with spaces.
  return fmt::format("{}", fmt::join(split_words(text), "/"));
}

}  // namespace o2lab
