// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/table/night_items.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <random>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "cli/duration_option.h"
#include "commands/nightly/shards/balance.h"
#include "commands/nightly/table/night_matrix.h"
#include "judge/failure/headline.h"
#include "report/outcome.h"
#include "run/case_times.h"

namespace o2lab {

namespace {

constexpr const char* kNotResumableFile = "not-resumable";
constexpr const char* kRequireAllFile = "require-all";

std::vector<std::string> only_matching(std::vector<std::string> items,
                                       const std::vector<std::string>& patterns) {
  if (!patterns.empty())
    std::erase_if(items, [&](const std::string& item) {
      return std::ranges::none_of(patterns, [&](const std::string& one) { return item_matches(one, item); });
    });
  return items;
}

fs::path file_of_shard_items(const Night& night, const Configuration& row, int shard) {
  return night.dir_of(row) / fmt::format("items-{}", shard);
}

void assign_items_to_shards(const Night& night,
                            const std::vector<std::pair<const Configuration*, std::string>>& items,
                            const std::vector<Duration>& durations) {
  const std::vector<int> shards = balance_shards(durations, night.shard_count());
  std::map<fs::path, std::vector<std::string>> files;
  for (size_t i = 0; i < items.size(); ++i)
    files[file_of_shard_items(night, *items[i].first, shards[i])].push_back(items[i].second);
  for (const auto& [file, lines] : files) write_lines(file, lines);
}

}  // namespace

std::vector<NightRun> runs_in(const fs::path& results) {
  std::vector<NightRun> out;
  for (const fs::path& dir : entries_matching(results, "[0-9]*")) {
    // A run that was killed at its start has no results. Any other unreadable run is an error.
    if (!fs::exists(dir / "results.json") &&
        std::ranges::count(read_file_or_empty(dir / Journal::kFileName), '\n') < 2)
      continue;
    out.push_back({dir, read_run(dir)});
  }
  std::ranges::stable_sort(out, {},
                           [](const NightRun& one) { return to_ns(one.run.started) + one.run.wall_offset; });
  return out;
}

ChildCommand resume_command(Night& night, const Configuration& row, const fs::path& run_dir) {
  std::vector<std::string> arguments{"run", "--resume", run_dir};
  std::vector<std::string> options = concatenated({row.options, night.options.run_arguments});
  while (const std::optional<std::string> budget = take_budget_argument(options))
    arguments.insert(arguments.end(), {"--budget", *budget});
  return night.o2lab_with_budget(row, night.root_of(row), arguments);
}

bool mark_if_not_resumable(const fs::path& run_dir, const ChildResult& result) {
  if (result.code != 2 || !result.has_fatal_error) return false;
  write_lines(run_dir / kNotResumableFile, {result.error});
  return true;
}

bool may_be_resumable(const fs::path& run_dir) {
  return !fs::exists(run_dir / kNotResumableFile);
}

std::vector<NightRun> runs_of(const Night& night, const Configuration& row) {
  std::vector<NightRun> out;
  for (const fs::path& shard : entries_matching(night.dir_of(row), "shard-*")) {
    if (row.kind == kCasesKind) std::ranges::move(runs_in(shard), std::back_inserter(out));
    if (item_kind_of(row).has_runs)
      for (const fs::path& item : entries_matching(shard, "*"))
        std::ranges::move(runs_in(item), std::back_inserter(out));
  }
  return out;
}

std::vector<ItemResult> item_results_in(const Night& night, const fs::path& shard_dir) {
  std::vector<ItemResult> out;
  for (const std::string& line : lines_of_file(shard_dir / "results.jsonl"))
    if (const nlohmann::json result = try_parse_json(line); result.is_object())
      out.push_back(result.get<ItemResult>());
  for (const auto& [dir, run] : runs_in(shard_dir))
    for (const CaseResult& one : run.cases) {
      const std::string reason = one.messages.empty() ? "" : headline_of(one, one.messages.front());
      if (reason == kNotStartedForBudgetReason) continue;
      out.push_back({one.full_name(),
                     is_skipped_by_end_of_run(one, run) ? "interrupted"
                     : one.failed_as_expected()         ? "known"
                                                        : name_of(one.verdict),
                     to_truncated_line(reason), run.wall(run.started).substr(0, 19) + "Z",
                     std::llround(to_seconds(one.waited())),
                     dir.lexically_relative(night.options.dir) / "index.html", fs::path(one.dir).filename()});
    }
  return out;
}

std::vector<ItemResult> item_results_of(const Night& night, const Configuration& row) {
  std::vector<ItemResult> out;
  for (const fs::path& shard : entries_matching(night.dir_of(row), "shard-*"))
    std::ranges::move(item_results_in(night, shard), std::back_inserter(out));
  return out;
}

ListedItems list_items(Night& night) {
  ListedItems out;
  std::vector<std::string> names;
  for (const Configuration& row : night.table) {
    if (!night.is_selected(row)) continue;
    names.push_back(row.name);
    out[row.name] = item_kind_of(row).list(night, row);
    if (out[row.name].empty() && row.is_main)
      fail(ErrorKind::input, "configuration {}: the options select no case", row.name);
  }
  for (const std::string& pattern : night.options.patterns)
    if (std::ranges::all_of(out,
                            [&](const auto& row) { return only_matching(row.second, {pattern}).empty(); }))
      fail(ErrorKind::input, "{}: matches no case, bug, defect or suite of {}", pattern,
           fmt::join(names, " "));
  return out;
}

bool requires_all_rows(const Night& night) {
  return fs::exists(night.dir / kRequireAllFile);
}

void plan_items(const Night& night, const ListedItems& listed) {
  if (night.options.requires_all_rows) write_lines(night.dir / kRequireAllFile, {});
  const NightMatrix matrix(night.options.dir);
  std::vector<std::pair<const Configuration*, std::string>> planned;
  std::vector<Duration> durations;
  for (const Configuration& row : night.table) {
    if (!listed.contains(row.name)) continue;
    const fs::path dir = night.dir_of(row);
    const RecordedTimes times(repository_root(), night.history_file_of(row), "", "");
    const auto duration_of = [&](const std::string& item) {
      return times.duration_for_planning(stored_item_name(row, item));
    };
    if (!fs::exists(dir / "items")) {
      std::vector<std::string> items = listed.at(row.name);
      // The longest untested item comes first. Among equals, the longest does, so that parallel labs finish
      // together. A sample is random instead, so that it covers other cases in each configuration.
      std::ranges::shuffle(items, std::random_device());
      if (row.is_main || !night.options.sample) std::ranges::stable_sort(items, std::greater(), duration_of);
      std::ranges::stable_sort(items, {},
                               [&](const std::string& item) { return matrix.last_tried(row.name, item); });
      write_lines(dir / "items", items);
    }
    const std::vector<std::string> items = planned_items(night, row);
    // The report does not know the patterns, so the items that must get a verdict are stored.
    if (row.is_main || requires_all_rows(night) || !night.base().empty())
      write_lines(dir / "required", concatenated({lines_of_file(dir / "required"), items}));
    for (const std::string& item : items) {
      planned.emplace_back(&row, item);
      durations.push_back(duration_of(item));
    }
  }
  assign_items_to_shards(night, planned, durations);
}

std::vector<std::string> planned_items(const Night& night, const Configuration& row) {
  return only_matching(lines_of_file(night.dir_of(row) / "items"), night.options.patterns);
}

std::vector<std::string> items_of_shard(const Night& night, const Configuration& row, int shard) {
  if (!entries_matching(night.dir_of(row), "items-*").empty() || fs::exists(night.dir / "table.json"))
    return only_matching(lines_of_file(file_of_shard_items(night, row, shard)), night.options.patterns);
  // The shards of an earlier release take turns.
  std::vector<std::string> out = planned_items(night, row);
  int position = 0;
  const int count = night.shard_count();
  std::erase_if(out, [&](const std::string&) { return position++ % count != shard; });
  return out;
}

std::vector<std::string> due_items(const Night& night, const Configuration& row,
                                   const std::set<std::string>& attempted) {
  std::map<std::string, ItemResult> results;
  for (const ItemResult& one : item_results_in(night, night.shard_dir_of(row))) results[one.item] = one;
  std::vector<std::string> due;
  int done = 0;
  for (const std::string& item : items_of_shard(night, row, night.shard)) {
    if (results[item].result == "skip") continue;
    if (results[item].has_verdict() || attempted.contains(item))
      ++done;
    else
      due.push_back(item);
  }
  if (night.options.sample && !row.is_main)
    due.resize(std::min(due.size(), static_cast<size_t>(std::max(*night.options.sample - done, 0))));
  return due;
}

std::string stored_item_name(const Configuration& row, const std::string& item) {
  return row.kind == kCasesKind ? item : row.kind + "." + item;
}

}  // namespace o2lab
