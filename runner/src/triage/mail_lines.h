// SPDX-License-Identifier: GPL-2.0-or-later
// Restores the lines of a log that a mail program has wrapped or encoded.
#pragma once

#include <functional>
#include <optional>

#include "triage/log_line.h"

namespace o2lab {

/// Converts the lines of one file to messages. Blank lines are dropped.
class LineUnwrapper {
 public:
  explicit LineUnwrapper(std::function<void(LogLine&)> on_line) : on_line_(std::move(on_line)) {}

  void feed(std::string_view text);
  void finish();
  /// Returns the number of the first line that announces a part in base64, which is not decoded; or 0.
  uint64_t base64_line() const { return base64_line_; }

 private:
  void join_or_deliver(std::string_view text);
  bool continues_pending(const LogLine& line) const;
  void deliver_pending();

  std::function<void(LogLine&)> on_line_;
  LogLineParser parser_;
  uint64_t number_ = 0, base64_line_ = 0;
  bool is_quoted_printable_ = false;
  std::string decoded_;  ///< the text before a soft line break
  std::optional<LogLine> pending_;
  size_t previous_width_ = 0;
};

}  // namespace o2lab
