// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/json_lines.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>

#include "base/text/valid_text.h"

namespace o2lab {

using nlohmann::json;

bool JsonLines::send(const json& message) const {
  const std::string text = json_text(message) + "\n";
  const std::lock_guard lock(send_mutex_);
  for (size_t sent = 0; sent < text.size();) {
    const ssize_t n = ::send(fd_, text.data() + sent, text.size() - sent, MSG_NOSIGNAL);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return false;
    sent += static_cast<size_t>(n);
  }
  return true;
}

bool JsonLines::read_more() {
  std::array<char, 65536> bytes{};
  ssize_t n = 0;
  do n = ::recv(fd_, bytes.data(), bytes.size(), 0);
  while (n < 0 && errno == EINTR);
  if (n <= 0) return false;
  buffer_.append(bytes.data(), static_cast<size_t>(n));
  return true;
}

std::optional<json> JsonLines::next_message() {
  for (size_t end = buffer_.find('\n'); end != std::string::npos; end = buffer_.find('\n')) {
    json message = json::parse(buffer_.substr(0, end), nullptr, false);
    buffer_.erase(0, end + 1);
    if (message.is_object()) return message;
  }
  return std::nullopt;
}

}  // namespace o2lab
