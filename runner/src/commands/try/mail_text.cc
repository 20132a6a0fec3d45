// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/mail_text.h"

#include <algorithm>
#include <utility>

#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

size_t byte_length_of_first_columns(std::string_view text, size_t columns) {
  size_t at = 0;
  for (; at < text.size() && columns > 0; --columns) at += decode_first_utf8_char(text.substr(at)).length;
  return at;
}

std::string as_single_line(const std::string& text) {
  std::string out = to_valid_xml_text(text);
  for (char& c : out)
    if (c == '\n' || c == '\t' || c == '\r') c = ' ';
  return trimmed(out);
}

/// True if a shell is inside single quotes at the end of `text`.
bool ends_in_single_quotes(std::string_view text) {
  char quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && quote != '\'')
      ++i;
    else if (text[i] == quote)
      quote = 0;
    else if (quote == 0 && (text[i] == '\'' || text[i] == '"'))
      quote = text[i];
  }
  return quote == '\'';
}

}  // namespace

void MailText::add_line(std::string line) {
  if (std::exchange(blank_line_pending_, false)) lines_.emplace_back();
  lines_.push_back(std::move(line));
}

bool MailText::try_add_as_last_line(const std::string& indent, const std::string& rest, bool must_end) {
  const size_t width = max_columns_ - indent.size();
  const bool fits = byte_length_of_first_columns(rest, width) == rest.size();
  if (fits || must_end)
    add_line(indent + (fits ? rest : rest.substr(0, byte_length_of_first_columns(rest, width - 3)) + "..."));
  return fits || must_end;
}

void MailText::add_shell_command(const std::string& text, const std::string& indent, size_t max_lines) {
  std::string rest = as_single_line(text), before = indent;
  for (size_t line = 1; !rest.empty() && !try_add_as_last_line(before, rest, line >= max_lines); ++line) {
    const size_t fits = byte_length_of_first_columns(rest, max_columns_ - before.size() - 2);
    size_t space = rest.rfind(' ', fits);
    while (space != std::string::npos && space > 0 && ends_in_single_quotes(rest.substr(0, space)))
      space = rest.rfind(' ', space - 1);
    if (space != std::string::npos && space > 0) {
      add_line(before + trimmed(rest.substr(0, space)) + " \\");
      rest = trimmed(rest.substr(space));
      before = indent + "  ";
      continue;
    }
    // A backslash must stay with the character that it escapes.
    const size_t end = rest[fits - 1] == '\\' ? fits - 1 : fits;
    // Inside single quotes a backslash does not continue the line, so the quotes are closed and opened again.
    const std::string quote = ends_in_single_quotes(rest.substr(0, end)) ? "'" : "";
    add_line(before.append(rest, 0, end).append(quote).append("\\"));
    rest.replace(0, end, quote);
    // The continuation line is not indented. The break is inside a word, and whitespace would make the shell
    // split that word in two.
    before.clear();
  }
}

void MailText::wrap(const std::string& text, const std::string& indent, size_t max_lines) {
  std::string rest = as_single_line(text);
  for (size_t line = 1; !rest.empty() && !try_add_as_last_line(indent, rest, line >= max_lines); ++line) {
    const size_t fits = byte_length_of_first_columns(rest, max_columns_ - indent.size());
    const size_t end = std::min(rest.rfind(' ', fits), fits);
    add_line(indent + trimmed(rest.substr(0, end)));
    rest = trimmed(rest.substr(end));
  }
}

}  // namespace o2lab
