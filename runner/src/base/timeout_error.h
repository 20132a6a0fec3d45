// SPDX-License-Identifier: GPL-2.0-or-later
// A timeout that knows how long the wait was.
#pragma once

#include "base/clock.h"
#include "base/error.h"

namespace o2lab {

class TimeoutError : public Error {
 public:
  TimeoutError(Duration waited, const std::string& text) : Error(ErrorKind::timeout, text), waited_(waited) {}
  Duration waited() const { return waited_; }

 private:
  Duration waited_;
};

/// Returns zero for any other error.
inline Duration waited_before(const Error& error) {
  const auto* timeout = dynamic_cast<const TimeoutError*>(&error);
  return timeout == nullptr ? Duration::zero() : timeout->waited();
}

template <class... Args>
[[noreturn]] void fail_after_waiting(Duration waited, fmt::format_string<Args...> text, Args&&... args) {
  throw TimeoutError(waited, fmt::format(text, std::forward<Args>(args)...));
}

}  // namespace o2lab
