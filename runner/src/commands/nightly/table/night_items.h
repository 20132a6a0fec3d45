// SPDX-License-Identifier: GPL-2.0-or-later
// Plans the items of a night, and reads their results. An item is a case, a bug, a planted defect, an
// external suite, a test of a tool, or a page of the manual.
#pragma once

#include <set>

#include "commands/nightly/night.h"
#include "commands/nightly/table/night_kinds.h"
#include "judge/result.h"

namespace o2lab {

struct ItemResult {
  std::string item;
  std::string result = {};  ///< pass, fail, known (failed as expected), error, skip or interrupted
  std::string reason = {}, time = {};
  int64_t seconds = 0;
  std::string link = {}, anchor = {};      ///< the link is relative to the directory of all nights
  std::vector<std::string> findings = {};  ///< of a failed item that is not a case

  bool has_verdict() const { return result == "pass" || result == "fail" || result == "known"; }
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(ItemResult, item, result, reason, time, seconds, link, anchor,
                                                findings)

struct NightRun {
  fs::path dir;
  RunResult run;
};
/// Reads the runs in a results directory, oldest first.
std::vector<NightRun> runs_in(const fs::path& results);
ChildCommand resume_command(Night& night, const Configuration& row, const fs::path& run_dir);
/// Returns whether resume_command() has refused the run, for example because its kernel has changed.
/// may_be_resumable() is false from then on.
bool mark_if_not_resumable(const fs::path& run_dir, const ChildResult& result);
bool may_be_resumable(const fs::path& run_dir);

/// Returns whether the night was planned with --require-all.
bool requires_all_rows(const Night& night);
/// Returns the runs of all shards of a configuration, without reruns.
std::vector<NightRun> runs_of(const Night& night, const Configuration& row);
/// Returns the results of one shard's directory, or of all shards, oldest first.
std::vector<ItemResult> item_results_in(const Night& night, const fs::path& shard_dir);
std::vector<ItemResult> item_results_of(const Night& night, const Configuration& row);

using ListedItems = std::map<std::string, std::vector<std::string>>;
/// Lists the items of each selected configuration. Throws ErrorKind::input for a pattern without a match.
ListedItems list_items(Night& night);
/// Writes the order of the items, and divides them among the shards by their recorded times.
void plan_items(const Night& night, const ListedItems& listed);
/// Returns the items that match the patterns, in their order.
std::vector<std::string> planned_items(const Night& night, const Configuration& row);
/// Returns those of them that belong to a shard.
std::vector<std::string> items_of_shard(const Night& night, const Configuration& row, int shard);
/// Returns the items that this shard still has to run. A skipped item does not count for --sample.
std::vector<std::string> due_items(const Night& night, const Configuration& row,
                                   const std::set<std::string>& attempted);

/// Returns the name under which the history has an item.
std::string stored_item_name(const Configuration& row, const std::string& item);

}  // namespace o2lab
