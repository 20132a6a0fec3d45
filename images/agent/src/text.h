// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace o2member {

/// Node names. Always compared whole: node1 is no part of node10.
using Names = std::set<std::string, std::less<>>;

/// Values by name.
using Environment = std::map<std::string, std::string, std::less<>>;

/// Without empty parts.
std::vector<std::string> split(std::string_view text, std::string_view separators);
/// Words separated by blanks, tabs, newlines.
std::vector<std::string> split_words(std::string_view text);
Names split_names(std::string_view text);
std::vector<std::string> split_lines(std::string_view text);
/// The words of each line that has at least `columns` of them.
std::vector<std::vector<std::string>> split_rows(std::string_view text, size_t columns);
/// Without blanks and newlines at both ends.
std::string trimmed(std::string_view text);
std::string to_lower(std::string text);
std::string replaced(std::string text, std::string_view what, std::string_view by);
template <typename Parts>
std::string joined(const Parts& parts, std::string_view separator = " ") {
  std::string text;
  for (const std::string& part : parts) text.append(separator).append(part);
  return text.erase(0, separator.size());
}
/// What is in `all` and not in `without`.
Names minus(Names all, const Names& without);
/// Value, or `otherwise` where the variable is not set or empty.
std::string value_of(const Environment& environment, const std::string& name,
                     const std::string& fallback = "");
std::string last_component(const std::string& path);
/// A path without slashes at its end.
std::string strip_trailing_slash(std::string path);
/// With \ooo replaced by the byte, as /proc/self/mountinfo and NFS's etab write blanks (proc(5)).
std::string unescaped(std::string_view text);
/// Whether `path` is `directory` or below it; both absolute, without a slash at the end.
bool is_within(std::string_view path, std::string_view directory);
/// Decimal number from 0 to `limit`; -1 for anything else.
long parse_number(std::string_view text, long max);

}  // namespace o2member
