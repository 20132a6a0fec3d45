// SPDX-License-Identifier: GPL-2.0-or-later
// Wraps text and shell commands for a plain-text mail.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Collects the lines of a mail. For any input, the lines are valid UTF-8 without control characters, and no
/// line is longer than `columns`.
class MailText {
 public:
  explicit MailText(size_t columns) : columns_(columns) {}

  /// Adds text, wrapped at spaces. Text that needs more than `max_lines` is truncated with "...".
  void paragraph(const std::string& text, size_t max_lines = 4) { wrap(text, "", max_lines); }
  void quote(const std::string& text, size_t max_lines = 3) { wrap(text, "  ", max_lines); }
  /// Adds a command, wrapped with backslashes so that it can be pasted into a shell.
  void command(const std::string& text, const std::string& indent, size_t max_lines = 3);
  /// Requests an empty line before the next text. No empty line is added at the start or the end of the mail.
  void gap() { gap_ = !lines_.empty(); }
  const std::vector<std::string>& lines() const { return lines_; }

 private:
  void wrap(const std::string& text, const std::string& indent, size_t max_lines);
  void add_line(std::string line);
  /// Adds the remaining text `rest` as one line if it fits. If it does not fit and `must_end` is set, adds it
  /// truncated with "...". Returns true if a line was added.
  bool add_last_line(const std::string& indent, const std::string& rest, bool must_end);

  const size_t columns_;
  std::vector<std::string> lines_;
  bool gap_ = false;
};

}  // namespace o2lab
