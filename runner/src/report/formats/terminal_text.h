// SPDX-License-Identifier: GPL-2.0-or-later
// Colours text and breaks it between words for a terminal. Output into a file or a pipe keeps whole lines, so
// that grep finds them.
#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <string>
#include <string_view>
#include <utility>

namespace o2lab {

struct Terminal {
  size_t columns = 0;  ///< 0 if the output is no terminal

  /// Returns the text in bold and in the ANSI colour `code`, such as "31" for red.
  std::string colored(const char* code, const std::string& text) const;
  /// Breaks each line of `text`, and indents the further parts. A word that is longer than a line, such as a
  /// path, stays whole. A command of o2lab at the end of a line is broken as by wrapped_command().
  std::string wrapped(std::string_view text, size_t indent) const;
  /// Breaks a line with a shell command, so that it can still be pasted.
  std::string wrapped_command(std::string_view line, size_t indent) const;
};

Terminal terminal_of(std::FILE* stream);

/// The width of the labels of a summary, such as "failed".
inline constexpr size_t kLabelColumns = 10;
/// The indentation that continues a line behind "o2lab: ".
inline constexpr size_t kRemarkIndent = 7;

/// Like fmt::print(), but breaks long lines between words if the stream is a terminal.
template <class... Args>
void print_wrapped(std::FILE* stream, fmt::format_string<Args...> format, Args&&... args) {
  const std::string text = fmt::format(format, std::forward<Args>(args)...);
  fmt::print(stream, "{}", terminal_of(stream).wrapped(text, kRemarkIndent));
}

/// Prints the line "o2lab: TEXT" on stderr.
template <class... Args>
void print_remark(fmt::format_string<Args...> format, Args&&... args) {
  print_wrapped(stderr, "o2lab: {}\n", fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace o2lab
