// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/latest_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "report/formats/terminal_text.h"

namespace o2lab {
namespace {

constexpr std::array<std::string_view, 10> kCommandsThatReadRuns{
    "compare", "fuzz", "history", "merge", "new-bug", "report", "repro", "run", "sweep", "triage"};

/// Returns what follows the name of the link in `path`, or nullopt if the path does not begin with the link.
std::optional<std::string> path_below_latest(std::string_view path) {
  constexpr std::string_view kResults = "results/", kLatest = "latest";
  if (path.starts_with(kResults)) path.remove_prefix(kResults.size());
  if (!path.starts_with(kLatest)) return std::nullopt;
  path.remove_prefix(kLatest.size());
  return path.empty() || path.starts_with('/') ? std::optional(std::string(path)) : std::nullopt;
}

std::optional<fs::path> given_results_dir(const std::vector<std::string>& args) {
  constexpr std::string_view kWithValue = "--results=";
  for (size_t i = 1; i < args.size() && args[i] != "--"; ++i) {
    if (args[i - 1] == "--results") return args[i];
    if (args[i].starts_with(kWithValue)) return args[i].substr(kWithValue.size());
  }
  return std::nullopt;
}

}  // namespace

void expand_latest_run(std::vector<std::string>& args, const std::function<fs::path()>& default_results) {
  if (args.empty() || std::ranges::find(kCommandsThatReadRuns, args.front()) == kCommandsThatReadRuns.end())
    return;
  constexpr std::string_view kResume = "--resume=";
  for (size_t i = 1; i < args.size() && args[i] != "--"; ++i) {
    const size_t start = args[i].starts_with(kResume) ? kResume.size() : 0;
    const std::string path = args[i].substr(start);
    const std::optional<std::string> below = path_below_latest(path);
    std::error_code error;
    if (!below || args[i - 1] == "--results" || args[i - 1] == "--kernel" || fs::exists(path, error))
      continue;
    // The other commands write to the directory of --results.
    const bool reads_results =
        args.front() == "compare" || args.front() == "history" || start > 0 || args[i - 1] == "--resume";
    const std::optional<fs::path> given = reads_results ? given_results_dir(args) : std::nullopt;
    const fs::path link = (given ? *given : default_results()) / "latest";
    if (!fs::exists(link, error)) continue;
    if (!path.starts_with("latest"))
      print_remark("{} is not in the working directory; using {}{}", path, link.native(), *below);
    args[i] = args[i].substr(0, start) + link.native() + *below;
  }
}

}  // namespace o2lab
