// SPDX-License-Identifier: GPL-2.0-or-later
// Small string and path utilities.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace o2member {

/// A set of names, usually node names. Unlike a search in a space-separated list, a lookup of node1 does not
/// match node10.
using Names = std::set<std::string, std::less<>>;

/// Maps variable or option names to their values.
using Environment = std::map<std::string, std::string, std::less<>>;

/// Splits at any of the `separators` and drops empty parts.
std::vector<std::string> split(std::string_view text, std::string_view separators);
/// Splits at whitespace.
std::vector<std::string> split_words(std::string_view text);
Names split_names(std::string_view text);
std::vector<std::string> split_lines(std::string_view text);
/// Splits each line into words, and drops lines with fewer than `min_columns` words.
std::vector<std::vector<std::string>> split_rows(std::string_view text, size_t min_columns);
/// Removes leading and trailing whitespace.
std::string trimmed(std::string_view text);
std::string to_lower(std::string text);
std::string replaced(std::string text, std::string_view old_text, std::string_view new_text);
template <typename Parts>
std::string joined(const Parts& parts, std::string_view separator = " ") {
  std::string text;
  for (const std::string& part : parts) text.append(separator).append(part);
  return text.erase(0, separator.size());
}
/// Returns the set difference of `all` and `without`.
Names set_minus(Names all, const Names& without);
/// Returns the names that are in both sets.
Names intersection(const Names& one, const Names& other);
/// Returns the value of a variable, or `fallback` if it is unset or empty.
std::string value_of(const Environment& environment, const std::string& name,
                     const std::string& fallback = "");
std::string last_component(const std::string& path);
/// Removes all trailing slashes, but keeps "/".
std::string strip_trailing_slash(std::string path);
/// Decodes the octal escapes (\ooo) that /proc/self/mountinfo and NFS's etab use for whitespace (proc(5)).
std::string decode_octal_escapes(std::string_view text);
/// Returns whether `path` is `directory` or is below it. Both must be absolute, without a trailing slash.
bool is_within(std::string_view path, std::string_view directory);
/// Parses a decimal number from 0 to `max`. Returns -1 for anything else.
long parse_number(std::string_view text, long max);

}  // namespace o2member
