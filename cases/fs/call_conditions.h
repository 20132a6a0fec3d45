// SPDX-License-Identifier: GPL-2.0-or-later
// Reduces a call script to the parts that apply to one file system (calls/README.md).
#pragma once

#include <fmt/ranges.h>

#include "base/error.h"
#include "base/text/strings.h"
#include "stack/file_systems.h"

namespace o2lab {

/// Removes a leading [ABILITY] or [!ABILITY] from `text`. Returns false if that condition does not hold.
inline bool take_call_condition(std::string& text, const FileSystemTraits& traits) {
  const size_t end = text.find_first_of("] ");
  if (!text.starts_with('[') || end == std::string::npos || text[end] != ']') return true;
  const bool is_negated = text[1] == '!';
  const bool holds = traits.has(trimmed(text.substr(0, end), "[!")) != is_negated;
  text = trimmed(text.substr(end + 1));
  return holds;
}

/// A condition applies to the word that it is part of. On its own, it applies to one item of a loop.
inline std::string words_for_file_system(const std::string& line, const FileSystemTraits& traits) {
  std::vector<std::string> out;
  bool omits_item = false;
  for (std::string word : split_words(line)) {
    const bool holds = take_call_condition(word, traits);
    if (omits_item)
      omits_item = word != "|";
    else if (word.empty())
      omits_item = !holds;
    else if (holds)
      out.push_back(word);
  }
  if (omits_item && !out.empty() && out.back() == "|") out.pop_back();
  return fmt::format("{}", fmt::join(out, " "));
}

/// Returns the last line that a condition before `command`, in the line `start`, applies to.
inline size_t end_of_call_condition(const std::vector<std::string>& lines, size_t start,
                                    const std::string& command) {
  size_t last = start;
  if (command.starts_with("step ")) {
    while (last + 1 < lines.size() && !trimmed(lines[last + 1]).empty()) ++last;
  } else if (command.starts_with("for ") || command.starts_with("unless ")) {
    const std::string end = lines[start].substr(0, lines[start].find('[')) + "end";
    while (last < lines.size() && lines[last] != end) ++last;
    if (last == lines.size()) fail(ErrorKind::input, "this block has no end with the same indentation");
  }
  return last;
}

/// Returns the lines without conditions and indentation, each joined with its continuations. Comments and
/// omitted lines become empty, so that all others keep their numbers.
inline std::vector<std::string> lines_for_file_system(const std::string& file, const std::string& script,
                                                      const FileSystemTraits& traits) {
  const std::vector<std::string> lines = split_lines(script);
  std::vector<std::string> out(lines.size());
  for (size_t line = 0; line < lines.size(); ++line) {
    const size_t start = line;
    std::string text = trimmed(lines[line]);
    if (text.starts_with('#')) continue;
    while (text.ends_with(" |") && line + 1 < lines.size()) text += " " + trimmed(lines[++line]);
    try {
      if (take_call_condition(text, traits))
        out[line] = words_for_file_system(text, traits);
      else
        line = std::max(line, end_of_call_condition(lines, start, text));
    } catch (const Error& error) {
      fail(ErrorKind::input, "{}:{}: {}", file, start + 1, error.what());
    }
  }
  return out;
}

}  // namespace o2lab
