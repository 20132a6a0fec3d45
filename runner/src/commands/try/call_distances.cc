// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/call_distances.h"

#include <algorithm>
#include <optional>
#include <ranges>

#include "commands/try/line_probes.h"

namespace o2lab {

namespace {

constexpr int kLinesPerCall = 20;

/// `address` is in kprobe syntax.
std::string function_at(const std::string& address) {
  const std::string symbol_and_offset = address.substr(address.find(':') + 1);
  return without_compiler_suffix(symbol_and_offset.substr(0, symbol_and_offset.find('+')));
}

/// The lines that are changed or lead to the change, each with its own distance.
class LinesOfChange {
 public:
  void add(const FileLine& line, int distance) { by_file_[line.first][distance].insert(line.second); }

  /// The lines in headers are omitted, because helpers such as spin_unlock() are inlined everywhere.
  void add_callers(const std::vector<FileLine>& lines, int distance) {
    for (const FileLine& line : lines)
      if (line.first.ends_with(".c")) add(line, distance);
  }

  /// Returns nothing if no line is in a file that leads to the change.
  std::optional<int> distance_of(const std::vector<FileLine>& lines) const {
    std::vector<int> all;
    for (const auto& [file, number] : lines) {
      if (!by_file_.contains(file)) continue;
      for (const auto& [distance, numbers] : by_file_.at(file)) {
        const auto next = numbers.lower_bound(number);
        if (next != numbers.end()) all.push_back(distance + *next - number);
        if (next != numbers.begin()) all.push_back(distance + number - *std::prev(next));
      }
    }
    return all.empty() ? std::nullopt : std::optional(std::ranges::min(all));
  }

 private:
  std::map<std::string, std::map<int, std::set<int>>> by_file_;  ///< the line numbers by their distance
};

}  // namespace

CallDistances distances_from_change(const fs::path& modules, const ChangedFunctions& functions,
                                    const std::vector<ChangedLine>& lines) {
  std::set<std::string> changed_addresses;
  for (const auto& [line, addresses] : find_line_addresses(modules, LineProbes::lines_to_locate(lines)))
    changed_addresses.insert_range(addresses);
  std::set<std::string> addresses = changed_addresses;
  addresses.insert_range(functions.calls | std::views::transform(&CallSite::address));
  std::map<std::string, std::vector<FileLine>> sources = find_source_lines(modules, addresses);

  LinesOfChange change;
  for (const ChangedLine& line : lines) change.add({fs::path(line.file).filename(), line.line}, 0);
  for (const std::string& address : changed_addresses)
    change.add_callers({std::from_range, sources[address] | std::views::drop(1)}, kLinesPerCall);
  for (const CallSite& call : functions.calls) {
    const std::string callee = without_compiler_suffix(call.callee);
    if (std::ranges::contains(functions.changed, callee))
      change.add_callers(sources[call.address], kLinesPerCall);
    else if (std::ranges::contains(functions.callers, callee))
      change.add_callers(sources[call.address], 2 * kLinesPerCall);
  }
  // A changed macro or a pull request does not show where in its function the change is.
  std::set<std::string> unlocated(std::from_range, functions.changed);
  for (const std::string& address : changed_addresses) unlocated.erase(function_at(address));
  CallDistances out;
  for (const CallSite& call : functions.calls)
    if (const std::optional<int> distance = unlocated.contains(without_compiler_suffix(call.function))
                                                ? kLinesPerCall
                                                : change.distance_of(sources[call.address]))
      out[{call.function, call.callee, call.ordinal}] = *distance;
  return out;
}

}  // namespace o2lab
