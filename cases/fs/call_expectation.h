// SPDX-License-Identifier: GPL-2.0-or-later
// Compares a result of `o2work syscalls` with what a call script expects (calls/README.md).
#pragma once

#include <algorithm>
#include <map>

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

using CallVariables = std::map<std::string, std::string>;

/// Parses a sum such as 4g+1 or 100+-1.
inline std::optional<int64_t> parse_call_sum(const std::string& text) {
  if (text.empty()) return std::nullopt;
  int64_t sum = 0;
  for (std::string term : split_at(text, '+')) {
    const size_t unit = term.empty() ? std::string::npos : std::string_view("kmgt").find(term.back());
    if (unit != std::string::npos) term.pop_back();
    const std::optional<int64_t> number = parse_number<int64_t>(term);
    if (!number) return std::nullopt;
    sum += unit == std::string::npos ? *number : *number * (int64_t{1} << (10 * (unit + 1)));
  }
  return sum;
}

/// Writes data such as 4k*61,0*00,1*61 as `o2work syscalls` does: 4097*61.
inline std::string normalize_call_data(const std::string& text) {
  std::vector<std::pair<int64_t, std::string>> runs;
  for (const std::string& run : split_at(text, ',')) {
    const std::vector<std::string> parts = split_at(run, '*');
    const std::optional<int64_t> length = parts.size() == 2 ? parse_call_sum(parts[0]) : std::nullopt;
    if (!length || *length < 0) fail(ErrorKind::input, "{}: expected LENGTH*BYTE", run);
    if (!runs.empty() && runs.back().second == parts[1])
      runs.back().first += *length;
    else if (*length > 0)
      runs.emplace_back(*length, parts[1]);
  }
  std::string out;
  for (const auto& [length, byte] : runs) out += fmt::format("{}{}*{}", out.empty() ? "" : ",", length, byte);
  return out;
}

/// One line of output, such as "ok size=5 links=1".
class CallResult {
 public:
  explicit CallResult(const std::string& line) : words_(split_words(line)) {}

  /// Returns the conditions of `expected` that do not hold, and stores the values of its captures.
  std::vector<std::string> unmet(std::vector<std::string> expected, CallVariables& variables) const {
    const auto is_outcome = [](const std::string& word) {
      return word.starts_with("ok") || (word.starts_with('E') && !contains(word, "="));
    };
    if (expected.empty() || !is_outcome(expected[0])) expected.insert(expected.begin(), "ok");
    std::vector<std::string> out;
    if (words_.empty() || std::ranges::count(split_at(expected[0], '|'), words_[0]) == 0)
      out.push_back(expected[0]);
    for (auto condition = expected.begin() + 1; condition != expected.end(); ++condition)
      if (!holds(*condition, variables)) out.push_back(*condition);
    return out;
  }

 private:
  std::optional<std::string> value_of(const std::string& key) const {
    for (const std::string& word : words_)
      if (word.starts_with(key + "=")) return word.substr(key.size() + 1);
    return std::nullopt;
  }

  bool holds(const std::string& condition, CallVariables& variables) const {
    if (condition.starts_with('!')) return std::ranges::count(words_, condition.substr(1)) == 0;
    const size_t start = condition.find_first_of("=<>!");
    if (start == std::string::npos) return std::ranges::count(words_, condition) > 0;
    const size_t end = std::min(condition.find_first_not_of("=<>!", start), condition.size());
    const std::string relation = condition.substr(start, end - start);
    const std::string wanted =
        contains(condition, "*") ? normalize_call_data(condition.substr(end)) : condition.substr(end);
    const std::optional<std::string> seen = value_of(condition.substr(0, start));
    if (relation == "=>") variables[wanted] = seen.value_or("0");
    if (!seen || relation == "=>") return seen.has_value();
    const std::optional<int64_t> left = parse_number<int64_t>(*seen);
    const std::optional<int64_t> right = parse_call_sum(wanted);
    if (relation == "=" || relation == "!=")
      return (left && right ? left == right : *seen == wanted) == (relation == "=");
    if (!right || (relation != "<" && relation != "<=" && relation != ">" && relation != ">="))
      fail(ErrorKind::input, "{}: expected =, != or =>, or a comparison with a number", condition);
    return left &&
           (*left == *right ? relation.ends_with('=') : (*left < *right) == relation.starts_with('<'));
  }

  std::vector<std::string> words_;
};

}  // namespace o2lab
