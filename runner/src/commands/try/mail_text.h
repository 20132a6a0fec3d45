// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Lines for a mail. Whatever it is given, they are UTF-8 without control characters, and none is too long.
class MailText {
 public:
  explicit MailText(size_t columns) : columns_(columns) {}

  /// Breaks the text at blanks; what needs more than `most_lines` ends in "...".
  void say(const std::string& text, size_t most_lines = 4) { wrap(text, "", most_lines); }
  void quote(const std::string& text, size_t most_lines = 3) { wrap(text, "  ", most_lines); }
  /// Breaks it by backslashes, so that it can be pasted into a shell.
  void command(const std::string& text, const std::string& indent, size_t most_lines = 3);
  /// An empty line, if more follows.
  void gap() { gap_ = !lines_.empty(); }
  const std::vector<std::string>& lines() const { return lines_; }

 private:
  void wrap(const std::string& text, const std::string& indent, size_t most_lines);
  void add_line(std::string line);
  /// Adds `rest` if it fits into one line, or its beginning if the text must end. Returns whether it did.
  bool add_last_line(const std::string& indent, const std::string& rest, bool must_end);

  const size_t columns_;
  std::vector<std::string> lines_;
  bool gap_ = false;
};

}  // namespace o2lab
