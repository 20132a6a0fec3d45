// SPDX-License-Identifier: GPL-2.0-or-later
// One nightly run and its files. All state is on disk, so that any process can continue or report a night:
//
//     matrix.json, investigations.json   the last result of each item; the searches for culprits
//     history/CONFIGURATION/history.db   a history each, because the keys of cases have no kernel version
//     roots/CONFIGURATION/               looks like the checkout, with a build/ of its own
//     NIGHT/CONFIGURATION/shard-N/       the runs and logs of one night
#pragma once

#include "commands/nightly/night_options.h"
#include "commands/nightly/schedule/night_children.h"
#include "commands/nightly/table/night_table.h"

namespace o2lab {

struct Night {
  /// Opens the latest night, if there is one. A directory with a plan.json is itself the night.
  Night(NightOptions given, const StopFd& stop);

  NightOptions options;
  NightChildren children;
  std::vector<Configuration> table;
  fs::path dir;  ///< empty before the first night
  int shard = 0;

  std::string name() const { return dir.filename(); }
  int shard_count() const;
  /// Returns the commit of --baseline; empty if the night is compared with earlier nights.
  std::string base() const;
  /// Lists the files in which the tree differs from the base.
  fs::path changed_files_file() const { return dir / "changed-files"; }
  fs::path plan_file() const { return dir / "plan.json"; }
  bool has_plan() const { return !dir.empty() && fs::exists(plan_file()); }
  bool is_selected(const Configuration& row) const;
  fs::path dir_of(const Configuration& row) const { return dir / row.name; }
  fs::path shard_dir_of(const Configuration& row) const;
  fs::path shard_file(int index, const char* suffix) const;
  /// `variant` names a further root of the configuration, which lasts until the next night.
  fs::path root_of(const Configuration& row, const std::string& variant = "") const;
  fs::path history_file_of(const Configuration& row) const;

  /// Creates the directory of a new night, and removes old nights.
  void start(int shards, const std::string& last_reported);
  void store_table() const;
  /// Takes the table or the plan with which the night was started, if it is stored.
  bool load_table();
  /// Returns the names of the nights on disk, oldest first.
  std::vector<std::string> kept_nights() const;
  void prune_nights(int count) const;
  void prune_builds(int days) const;
  void require_free_space() const;
  bool is_any_shard_running() const;

  /// Returns a command with the variables of the row, which works on the builds of `root`.
  ChildCommand command(const Configuration& row, const fs::path& root, std::vector<std::string> argv) const;
  /// The same for o2lab. It updates no build, so that all results of a night are for one kernel.
  ChildCommand o2lab(const Configuration& row, const fs::path& root,
                     std::vector<std::string> arguments) const;
  /// The same for a command that can fill the host. Its --budget is the time left when it starts, unless the
  /// row has a smaller one.
  ChildCommand o2lab_with_budget(const Configuration& row, const fs::path& root,
                                 std::vector<std::string> arguments) const;
};

/// Returns an invalid descriptor if another process has the lock. Children inherit the lock.
UniqueFd try_inherited_lock(const fs::path& file);
/// Returns the entries of a directory that match a wildcard pattern, sorted.
std::vector<fs::path> entries_matching(const fs::path& dir, const std::string& pattern);
/// Returns the lines of a file that are not empty; none if the file is missing.
std::vector<std::string> lines_of_file(const fs::path& file);
void write_lines(const fs::path& file, const std::vector<std::string>& lines);
void append_line(const fs::path& file, const std::string& line);
void replace_link(const fs::path& link, const fs::path& target);
/// Returns the time in UTC as in "20301231T235959Z".
std::string compact_utc_time(TimePoint time);
std::vector<std::string> concatenated(std::initializer_list<std::vector<std::string>> lists);

}  // namespace o2lab
