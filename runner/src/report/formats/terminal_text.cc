// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/terminal_text.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "base/files/installed.h"
#include "base/text/strings.h"
#include "report/text/text.h"

namespace o2lab {
namespace {

size_t displayed_width(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(
      strip_terminal_escapes(text), [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

/// Splits a line before each run of spaces. In a command, quoted spaces belong to their word.
std::vector<std::string> words_with_leading_spaces(std::string_view line, bool is_command) {
  std::vector<std::string> out(1);
  bool is_quoted = false;
  for (size_t i = 0; i < line.size(); ++i) {
    const char before = i > 0 ? line[i - 1] : ' ';
    if (is_command && line[i] == '\'' && (is_quoted || before != '\\')) is_quoted = !is_quoted;
    if (line[i] == ' ' && before != ' ' && !is_quoted) out.emplace_back();
    out.back() += line[i];
  }
  return out;
}

std::string wrap_terminal_line(std::string_view line, size_t columns, size_t indent, bool is_command) {
  if (columns == 0 || displayed_width(line) <= columns) return std::string(line);
  const std::string_view line_end = is_command ? " \\\n" : "\n";
  const size_t limit = columns - std::min(columns, line_end.size() - 1);
  std::string out;
  size_t used = 0;
  for (std::string word : words_with_leading_spaces(line, is_command)) {
    const size_t length = displayed_width(trimmed(word));
    if (used > 0 && used + displayed_width(word) > limit && length > 0 &&
        (length <= limit || used > indent)) {
      word = std::string(length <= limit ? std::min(indent, limit - length) : indent, ' ') + trimmed(word);
      out += line_end;
      used = 0;
    }
    out += word;
    used += displayed_width(word);
  }
  return out;
}

/// Returns where a command of o2lab begins that follows a colon or a label, and so runs to the end of the
/// line.
size_t find_trailing_command(std::string_view line) {
  for (const char* before : {": ", "  "})
    if (const size_t at = line.find(before + invoked_program_name() + " "); at != std::string_view::npos)
      return at + 2;
  return std::string_view::npos;
}

std::string wrap_text_line(std::string_view line, size_t columns, size_t indent) {
  if (columns == 0 || displayed_width(line) <= columns) return std::string(line);
  const size_t command = find_trailing_command(line);
  if (command == std::string_view::npos) return wrap_terminal_line(line, columns, indent, false);
  if (line[command - 2] != ':') return wrap_terminal_line(line, columns, indent + 2, true);
  return wrap_terminal_line(line.substr(0, command - 1), columns, indent, false) + "\n" +
         wrap_terminal_line(std::string(indent, ' ').append(line.substr(command)), columns, indent + 2, true);
}

}  // namespace

std::string Terminal::colored(const char* code, const std::string& text) const {
  return columns > 0 ? fmt::format("\x1b[1;{}m{}\x1b[0m", code, text) : text;
}

std::string Terminal::wrapped(std::string_view text, size_t indent) const {
  std::string out;
  for (size_t end = 0; (end = text.find('\n')) != std::string_view::npos; text.remove_prefix(end + 1))
    out += wrap_text_line(text.substr(0, end), columns, indent) + "\n";
  return out + wrap_text_line(text, columns, indent);
}

std::string Terminal::wrapped_command(std::string_view line, size_t indent) const {
  return wrap_terminal_line(line, columns, indent, true);
}

Terminal terminal_of(std::FILE* stream) {
  if (::isatty(::fileno(stream)) == 0) return {};
  winsize size{};
  return {::ioctl(::fileno(stream), TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : size_t{80}};
}

}  // namespace o2lab
