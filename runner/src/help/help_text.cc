// SPDX-License-Identifier: GPL-2.0-or-later
// Formats the help for the terminal; see help_formats.h.
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/text/strings.h"
#include "help/help_formats.h"

namespace o2lab {
namespace {

/// Longer lines are hard to read, even if the terminal has space for them.
constexpr size_t kMaxHelpColumns = 110;
constexpr size_t kMinHelpColumns = 40;

size_t count_utf8_chars(const std::string& text) {
  return static_cast<size_t>(
      std::ranges::count_if(text, [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

/// Returns the column at which the explanations of a list begin. A term that does not end before this column
/// gets a line of its own.
size_t explanation_column(const std::vector<HelpBlock>& blocks, size_t max_column) {
  size_t column = 0;
  for (const HelpBlock& block : blocks)
    if (const size_t end = count_utf8_chars(block.term) + 4; !block.term.empty() && end <= max_column)
      column = std::max(column, end);
  return column == 0 ? 6 : column;
}

std::string block_text(const HelpBlock& block, size_t column, size_t columns) {
  if (block.term.empty()) column = 0;
  std::string out, start = block.term.empty() ? "" : "  " + block.term;
  // Commands must stay in one piece, so that they can be copied.
  if (!start.empty() && (block.text.empty() || count_utf8_chars(start) + 2 > column))
    out = std::exchange(start, "") + "\n";
  for (const std::string& line : wrap_text(block.text, columns - column)) {
    out += fmt::format("{}{:{}}{}\n", start, "", column - count_utf8_chars(start), line);
    start.clear();
  }
  return out;
}

std::string section_text(const HelpSection& section, size_t column, size_t columns) {
  std::string out =
      section.heading.empty() ? "\n" : "\n" + block_text({"", section.heading + ":"}, 0, columns);
  for (const HelpBlock& block : section.blocks) {
    if (block.follows_blank_line && &block != &section.blocks.front()) out += "\n";
    out += block_text(block, column, columns);
  }
  return out;
}

std::string sections_text(const std::vector<HelpSection>& sections, size_t columns) {
  std::string out;
  for (const HelpSection& section : sections) {
    // The comment on an example goes below it, because most examples are long.
    const size_t column =
        section.heading == "Examples" ? 6 : explanation_column(section.blocks, columns * 3 / 10);
    out += section_text(section, column, columns);
  }
  return out;
}

}  // namespace

size_t stdout_columns() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) return size.ws_col;
  const char* variable = std::getenv("COLUMNS");
  return parse_number<size_t>(variable == nullptr ? "" : variable).value_or(80);
}

std::vector<std::string> wrap_text(const std::string& text, size_t width) {
  std::vector<std::string> lines;
  for (const std::string& word : split_words(text)) {
    if (!lines.empty() && count_utf8_chars(lines.back()) + 1 + count_utf8_chars(word) <= width)
      lines.back() += " " + word;
    else
      lines.push_back(word);
  }
  return lines;
}

std::string program_help_text(const std::vector<CommandHelp>& commands, size_t columns) {
  columns = std::clamp(columns, kMinHelpColumns, kMaxHelpColumns);
  std::vector<HelpSection> groups;
  std::vector<HelpBlock> all;
  for (const CommandHelp& command : commands) {
    if (groups.empty() || groups.back().heading != command.group) groups.push_back({command.group, {}});
    groups.back().blocks.push_back(all.emplace_back(HelpBlock{command.name, command.summary}));
  }
  std::string out =
      "Usage: o2lab COMMAND [OPTIONS]\n       o2lab help [COMMAND] [--all]\n       o2lab help --man|--bash-completion\n       o2lab --version\n\n" +
      block_text({"", kProgramSummary}, 0, columns);
  for (const HelpSection& group : groups)
    out += section_text(group, explanation_column(all, columns / 2), columns);
  return out + sections_text(program_help_sections(), columns);
}

std::string command_help_text(const CommandHelp& command, size_t columns) {
  columns = std::clamp(columns, kMinHelpColumns, kMaxHelpColumns);
  return fmt::format("Usage: {}\n\n{}{}", usage_of(command), block_text({"", command.summary}, 0, columns),
                     sections_text(help_sections(command), columns));
}

}  // namespace o2lab
