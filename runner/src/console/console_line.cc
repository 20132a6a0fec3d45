// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/console_line.h"

#include <algorithm>
#include <cctype>

namespace o2lab {

namespace {

bool is_ascii_digit(char c) {
  return c >= '0' && c <= '9';
}

/// Returns the length of the time stamp "[   12.345678]" at the start of `text`, or 0 if there is none.
size_t timestamp_length(std::string_view text) {
  if (text.empty() || text[0] != '[') return 0;
  size_t i = 1;
  while (i < text.size() && text[i] == ' ') ++i;
  const size_t seconds = i;
  while (i < text.size() && is_ascii_digit(text[i])) ++i;
  if (i == seconds || i >= text.size() || text[i] != '.') return 0;
  const size_t fraction = ++i;
  while (i < text.size() && is_ascii_digit(text[i])) ++i;
  if (i - fraction != 6 || i >= text.size() || text[i] != ']') return 0;
  return i + 1;
}

/// Removes a printk caller such as "[  T123]" from the front of `text`, and returns "T123".
std::string_view consume_printk_caller(std::string_view& text) {
  if (text.empty() || text[0] != '[') return {};
  size_t i = 1;
  while (i < text.size() && text[i] == ' ') ++i;
  const size_t start = i;
  if (i >= text.size() || (text[i] != 'T' && text[i] != 'C')) return {};
  ++i;
  const size_t number = i;
  while (i < text.size() && is_ascii_digit(text[i])) ++i;
  if (i == number || i >= text.size() || text[i] != ']') return {};
  const std::string_view caller = text.substr(start, i - start);
  text.remove_prefix(i + 1);
  return caller;
}

}  // namespace

ConsoleLine parse_console_line(std::string_view text) {
  ConsoleLine line;
  std::string_view rest = text;
  if (rest.size() > 2 && rest[0] == '<' && is_ascii_digit(rest[1])) {
    const size_t end = rest.find('>');
    if (end <= 4) rest.remove_prefix(end + 1);
  }
  size_t stamp = timestamp_length(rest);
  for (size_t at = rest.find('['); stamp == 0 && at != std::string_view::npos; at = rest.find('[', at + 1)) {
    stamp = timestamp_length(rest.substr(at));
    if (stamp != 0) rest.remove_prefix(at);
  }
  rest.remove_prefix(stamp);
  line.stamped = stamp != 0;
  line.caller = consume_printk_caller(rest);
  if (line.caller.empty() && line.stamped && rest.starts_with(" [")) {
    std::string_view spaced = rest.substr(1);
    line.caller = consume_printk_caller(spaced);
    if (!line.caller.empty()) rest = spaced;
  }
  if ((line.stamped || !line.caller.empty()) && rest.starts_with(' ')) rest.remove_prefix(1);
  line.body = rest;
  return line;
}

}  // namespace o2lab
