// SPDX-License-Identifier: GPL-2.0-or-later
#include "debug/gdb_protocol.h"

namespace o2lab {

std::vector<std::string> GdbMessageSplitter::feed(std::string_view bytes) {
  constexpr size_t kTrailerSize = 3;  // "#" and two digits; a "#" in the data is escaped
  std::vector<std::string> out;
  for (const char byte : bytes) {
    pending_ += byte;
    const size_t size = pending_.size();
    if (pending_.front() == '$' && (size <= kTrailerSize || pending_[size - kTrailerSize] != '#')) continue;
    out.push_back(pending_);
    pending_.clear();
  }
  return out;
}

bool resumes_target(std::string_view message) {
  for (const char* command : {"$c", "$C", "$s", "$S", "$vCont;"})
    if (message.starts_with(command)) return true;
  return detaches_from_target(message);
}

bool detaches_from_target(std::string_view message) {
  return message.starts_with("$D");
}

bool reports_stop(std::string_view message) {
  // With an error, the stub refuses to resume.
  return message.starts_with("$T") || message.starts_with("$S") || message.starts_with("$E");
}

}  // namespace o2lab
