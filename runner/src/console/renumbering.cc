// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/renumbering.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "base/text/strings.h"

namespace o2lab {

namespace {

bool is_part_of_word(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

/// "inode 64" has no node number.
bool announces_node_number(std::string_view before) {
  constexpr std::array<std::string_view, 5> kLabels{"node ", "Node ", "(num ", "member ", "lowest: "};
  return std::ranges::any_of(kLabels, [&](std::string_view label) {
    return before.ends_with(label) &&
           (before.size() == label.size() || !is_part_of_word(before[before.size() - label.size() - 1]));
  });
}

}  // namespace

std::string renumber_message(std::string_view text, const NodeNumbers& numbers) {
  constexpr std::string_view kDigits = "0123456789";
  std::string out;
  size_t done = 0;
  for (size_t at = 0; (at = text.find_first_of(kDigits, done)) != std::string_view::npos;) {
    const size_t end = std::min(text.find_first_not_of(kDigits, at), text.size());
    const std::optional<int> number = parse_number<int>(text.substr(at, end - at));
    const bool is_node = number && announces_node_number(text.substr(0, at)) &&
                         (end == text.size() || !is_part_of_word(text[end]));
    out += text.substr(done, (is_node ? at : end) - done);
    if (is_node) out += std::to_string(numbers.node_of(*number));
    done = end;
  }
  return out += text.substr(done);
}

std::string renumber_console_line(std::string_view text, const NodeNumbers& numbers) {
  constexpr std::array<std::string_view, 6> kSources{"ocfs2", "dlm", "o2cb", "o2hb", "o2net", "o2quo"};
  const bool has_numbers =
      !numbers.listed().empty() &&
      std::ranges::any_of(kSources, [&](std::string_view source) { return contains(text, source); });
  return has_numbers ? renumber_message(text, numbers) : std::string(text);
}

void renumber_trace_line(TraceLine& line, const NodeNumbers& numbers) {
  if (!line.event.starts_with("o2hb_") && !line.event.starts_with("o2net_") &&
      !line.event.starts_with("o2quo_"))
    return;
  for (const std::string key : {"node", "peer", "lowest"}) {
    const auto field = line.fields.find(key);
    const std::optional<int> number =
        field == line.fields.end() ? std::nullopt : parse_number<int>(field->second);
    if (number && numbers.node_of(*number) != *number)
      line.fields[key + "_number"] = std::exchange(field->second, std::to_string(numbers.node_of(*number)));
  }
}

}  // namespace o2lab
