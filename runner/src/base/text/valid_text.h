// SPDX-License-Identifier: GPL-2.0-or-later
// Converts arbitrary bytes to valid UTF-8, XML or JSON text. Text from a guest may contain any bytes, such as
// a file name in Latin-1. All output goes through these functions, so that such bytes cause no exception.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace o2lab {

struct Utf8Char {
  uint32_t code = 0;
  size_t length = 0;  ///< length of the character in bytes; 0 if the bytes are not valid UTF-8
};
/// Decodes the first character of `text`, which must not be empty. Rejects overlong forms and surrogates (RFC
/// 3629).
Utf8Char decode_first_utf8_char(std::string_view text);

/// U+FFFD, which replaces each byte that is not UTF-8.
inline constexpr std::string_view kReplacementChar = "\xEF\xBF\xBD";
std::string to_valid_utf8(std::string_view text);

/// Keeps only the characters that XML 1.0 allows (its production Char). Invalid UTF-8 becomes U+FFFD. Control
/// characters other than tab and newline are dropped, as are U+FFFE and U+FFFF.
std::string to_valid_xml_text(std::string_view text);

/// Replaces newlines and tabs with spaces, and truncates the text to `limit` bytes, ending in "...".
std::string to_truncated_line(std::string_view text, size_t limit = 200);

/// Converts nlohmann's JSON to text. Use it instead of dump(), which throws on invalid UTF-8 by default.
template <class Json>
std::string json_text(const Json& value, int indent = -1) {
  return value.dump(indent, ' ', false, Json::error_handler_t::replace);
}

}  // namespace o2lab
