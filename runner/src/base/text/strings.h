// SPDX-License-Identifier: GPL-2.0-or-later
// Small string helpers: searching, splitting, trimming and number parsing. The headers of the case API must
// not include this one, because its names are common and could collide with those in users' cases.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace o2lab {

inline bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

/// Returns the text without the characters of `blanks` at its start and end.
std::string trimmed(std::string_view text, std::string_view blanks = " \t\r");
/// Removes one trailing newline, if there is one.
std::string without_line_end(std::string text);
/// Converts ASCII letters to lower case.
std::string lower_case(std::string text);

/// Splits like std::getline(): empty fields are kept, but a final separator does not start another field.
std::vector<std::string> split_at(std::string_view text, char separator);
/// Returns the lines without their newlines. Carriage returns are kept.
inline std::vector<std::string> split_lines(std::string_view text) {
  return split_at(text, '\n');
}
/// Returns the words that are separated by ASCII white space.
std::vector<std::string> split_words(std::string_view text);

/// Returns the text up to its first newline.
std::string first_line(std::string_view text);
/// Returns the last line that is not blank, without trailing white space; empty if there is none.
std::string last_line(std::string_view text);

/// Parses a decimal number that makes up the whole text. Returns nothing for any other text, and for a number
/// that `Number` cannot hold.
template <class Number>
std::optional<Number> parse_number(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace o2lab
