// SPDX-License-Identifier: GPL-2.0-or-later
#include "posted/mail_text.h"

#include <utility>

#include "base/trimmed.h"
#include "base/valid_text.h"

namespace o2lab {

namespace {

size_t bytes_of_columns(std::string_view text, size_t columns) {
  size_t at = 0;
  for (; at < text.size() && columns > 0; --columns) at += first_char(text.substr(at)).length;
  return at;
}

}  // namespace

void MailText::command(const std::string& text, const std::string& indent, size_t most_lines) {
  wrap(text, indent, "\\", most_lines);
}

void MailText::wrap(const std::string& text, const std::string& indent, const std::string& more,
                    size_t most_lines) {
  std::string rest = xml_chars(text);
  for (char& c : rest)
    if (c == '\n' || c == '\t' || c == '\r') c = ' ';
  rest = trimmed(rest);
  std::string before = indent;
  for (size_t line = 1; !rest.empty(); ++line) {
    if (std::exchange(gap_, false)) lines_.emplace_back();
    const size_t room = columns_ - before.size();
    if (bytes_of_columns(rest, room) == rest.size()) return lines_.push_back(before + rest);
    if (line >= most_lines)
      return lines_.push_back(before + rest.substr(0, bytes_of_columns(rest, room - 3)) + "...");
    const size_t fits = bytes_of_columns(rest, room - 2 * more.size());
    const size_t blank = rest.rfind(' ', fits);
    const bool in_word = blank == std::string::npos;
    const size_t end = in_word ? fits : blank;
    lines_.push_back(before + trimmed(rest.substr(0, end)) + (in_word || more.empty() ? "" : " ") + more);
    rest = trimmed(rest.substr(end));
    // A shell joins the halves of a word only if nothing stands between them.
    if (!more.empty()) before = in_word ? "" : indent + "  ";
  }
}

}  // namespace o2lab
