// SPDX-License-Identifier: GPL-2.0-or-later
// Splits a byte stream into lines with arrival times.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace o2lab {

/// One line of a byte stream (console, output of a remote command), without its line end.
struct StampedLine {
  std::string text;
  TimePoint at;          ///< arrival of the line's first byte
  bool cut = false;      ///< the line exceeded the limit and was truncated
  bool partial = false;  ///< the stream ended before the line did
};

/// Splits a byte stream into lines at each LF. Drops CRs before the LF and keeps every other byte.
class LineSplitter {
 public:
  using Callback = std::function<void(const StampedLine&)>;

  /// A line keeps at most `limit` bytes, so that a stream with no line ends cannot fill the memory.
  explicit LineSplitter(Callback on_line, size_t limit = 4096)
      : on_line_(std::move(on_line)), max_line_bytes_(limit) {}

  /// Adds bytes that arrived at `at`; calls back for every line that they complete.
  void feed(std::string_view bytes, TimePoint at);
  /// End of the stream: delivers a last line that has no LF.
  void finish();

 private:
  void append(std::string_view part, TimePoint at);
  void emit_line(bool partial);

  Callback on_line_;
  size_t max_line_bytes_;
  bool line_in_progress_ = false;
  StampedLine line_;
};

}  // namespace o2lab
