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
  explicit MailText(size_t columns) : max_columns_(columns) {}

  /// Adds text, wrapped at spaces. Text that needs more than `max_lines` is truncated with "...".
  void add_paragraph(const std::string& text, size_t max_lines = 4) { wrap(text, "", max_lines); }
  void add_indented_paragraph(const std::string& text, size_t max_lines = 3) { wrap(text, "  ", max_lines); }
  /// Adds a command, wrapped with backslashes so that it can be pasted into a shell.
  void add_shell_command(const std::string& text, const std::string& indent, size_t max_lines = 3);
  /// Requests an empty line before the next text. No empty line is added at the start or the end of the mail.
  void request_blank_line() { blank_line_pending_ = !lines_.empty(); }
  const std::vector<std::string>& lines() const { return lines_; }

 private:
  void wrap(const std::string& text, const std::string& indent, size_t max_lines);
  void add_line(std::string line);
  /// Adds the remaining text `rest` as one line if it fits. If it does not fit and `must_end` is set, adds it
  /// truncated with "...". Returns true if a line was added.
  bool try_add_as_last_line(const std::string& indent, const std::string& rest, bool must_end);

  const size_t max_columns_;
  std::vector<std::string> lines_;
  bool blank_line_pending_ = false;
};

}  // namespace o2lab
