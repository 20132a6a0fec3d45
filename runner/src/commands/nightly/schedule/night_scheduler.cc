// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/schedule/night_scheduler.h"

#include <algorithm>

#include "commands/nightly/investigation/investigations.h"
#include "commands/nightly/schedule/night_builds.h"
#include "commands/nightly/schedule/night_cases.h"
#include "commands/nightly/schedule/night_forecast.h"
#include "commands/nightly/schedule/night_item_runner.h"
#include "commands/nightly/table/night_matrix.h"

namespace o2lab {

namespace {

Error error_of_child(const ChildResult& result, const std::string& text) {
  return {result.code == 2 ? ErrorKind::input : ErrorKind::environment, text};
}

/// Returns the error of a failed build. A compile error is a finding, and not an error of the night.
MainError build_if_needed(Night& night, const Configuration& row) {
  if (is_configuration_built(night, row)) return std::nullopt;
  const TaskLock lock = night.children.lock(NightResource::builds);
  fetch_source_of(night, row);
  // This build must not take time from the main configuration. A later one keeps its priority, because a
  // bisection may wait for the lock.
  night.children.has_low_priority = night.children.rank == 1;
  const ChildResult result = build_configuration(night, row);
  night.children.has_low_priority = false;
  if (result.code == 0 || !night.children.has_time()) return std::nullopt;
  fmt::print("== {}: {}\n", row.name, result.error);
  return result.is_compile_error ? std::nullopt : std::optional(error_of_child(result, result.error));
}

MainError run_configuration(Night& night, const Configuration& row) {
  const size_t due = due_items(night, row, {}).size(), all = items_of_shard(night, row, night.shard).size();
  if (due == 0 && !has_unfinished_run(night, row) && (night.base().empty() || all == 0)) return std::nullopt;
  night.require_free_space();
  fmt::print("== {}: {} of {} items to run\n", row.name, due, all);
  if (night.options.action != "shard")
    if (MainError error = build_if_needed(night, row)) return error;
  if (!is_configuration_built(night, row)) {
    if (fs::exists(night.dir_of(row) / "built"))
      fail(ErrorKind::environment, "its builds are not on this host: share the cache");
    return std::nullopt;
  }
  link_root_to_checkout(night.root_of(row));
  if (row.kind != kCasesKind)
    run_due_items(night, row);
  else if (const ChildResult result = run_due_cases(night, row);
           !result.is_result() && night.children.has_time())
    throw error_of_child(
        result, fmt::format("o2lab stopped with exit code {}: {}; its results so far are kept", result.code,
                            result.error));
  return std::nullopt;
}

void add_new_failures_of(Night& night, const Configuration& row) {
  if (row.kind == kCasesKind && is_configuration_built(night, row)) rerun_undecided_cases(night, row);
  const TaskLock lock = night.children.lock(NightResource::investigations);
  Investigations(night).add_new_failures(row, compare_configuration(night, row));
}

using ConfigurationWork = std::function<MainError(Night&, const Configuration&)>;

/// The other configurations go on after a failed build of the main one, but not after any other error of it,
/// which the next attempt may not have.
class ConfigurationTasks {
 public:
  ConfigurationTasks(const Night& night, ConfigurationWork work)
      : night_(night),
        tasks_(night.children.tasks()),
        work_(std::move(work)),
        rows_(NightMatrix(night.options.dir).in_order_of_turns(night.table)) {
    std::erase_if(rows_, [&](const Configuration& row) { return !night.is_selected(row); });
  }

  /// `first` is a further task, which takes precedence over all configurations.
  MainError run(const std::function<void(Night&)>& first = {}) {
    if (first) start(-1, first);
    for (int rank = 0; rank < std::ssize(rows_) && !is_cancelled(rank) && night_.children.has_time();
         ++rank) {
      start(rank, [this, &row = rows_[static_cast<size_t>(rank)]](Night& own) { run_row(own, row); });
      tasks_.wait_until([&] { return next_rank_ > rank || tasks_.has_exception(); });
    }
    tasks_.join();
    return error_;
  }

 private:
  bool is_cancelled(int rank) const {
    return tasks_.has_exception() || (stopped_rank_ && rank > *stopped_rank_);
  }

  void allow_row_after(int rank) {
    next_rank_ = std::max(next_rank_, rank + 1);
    tasks_.notify();
  }

  void start(int rank, const std::function<void(Night&)>& task) {
    tasks_.start([this, rank, task] {
      Night own = night_;
      own.children.rank = rank;
      own.children.is_cancelled = [this, rank] { return is_cancelled(rank); };
      own.children.let_next_row_start = [this, rank] { allow_row_after(rank); };
      task(own);
      allow_row_after(rank);
    });
  }

  void run_row(Night& night, const Configuration& row) {
    if (night.children.rank > 0) night.children.output_prefix = row.name + "| ";
    const fs::path dir = night.shard_dir_of(row),
                   problem = (night.options.action == "build" ? night.dir_of(row) : dir) / "problem";
    const auto named = [&](const Error& error) {
      return Error(error.kind(), row.name + ": " + error.what());
    };
    const auto record_time = [&, began = HostClock::now()] {
      append_line(dir / "seconds",
                  std::to_string((HostClock::now() - began - night.children.time_without_lab) / 1s));
    };
    fs::create_directories(dir);
    fs::remove(problem);
    try {
      if (const MainError error = work_(night, row); error && row.is_main) error_ = named(*error);
    } catch (const NightInterrupted&) {
      record_time();
      throw;
    } catch (const Error& error) {
      if (!night.children.has_time()) return;
      write_lines(problem, {error.what()});
      if (row.is_main) {
        error_ = named(error);
        stopped_rank_ = night.children.rank;
      }
    }
    record_time();
  }

  const Night& night_;
  NightTasks& tasks_;
  ConfigurationWork work_;
  std::vector<Configuration> rows_;  ///< by rank
  int next_rank_ = 0;                ///< the last rank that may start
  std::optional<int> stopped_rank_;
  MainError error_;
};

void search_in_part_of_time_left(Night& night, int divisor, const std::string& configuration = "") {
  const TaskLock lock = night.children.lock(NightResource::investigations);
  const ShortenedDeadline deadline(night.children, divisor);
  try {
    Investigations(night).run(configuration);
  } catch (const Error& error) {
    fmt::print(stderr, "o2lab: warning: {}\n", error.what());
  }
}

}  // namespace

MainError build_night(Night& night) {
  const auto build = [](Night& own, const Configuration& row) {
    return planned_items(own, row).empty() ? std::nullopt : build_if_needed(own, row);
  };
  return ConfigurationTasks(night, build).run();
}

MainError run_night_shard(Night& night) {
  const bool is_only_host = night.options.action != "shard";
  fs::remove(night.shard_file(night.shard, "done"));
  fs::remove(night.dir / "reported");
  print_night_forecast(night);
  // Without a share of their own, the searches of earlier nights would never end on a host that is always
  // busy.
  const auto continue_searches = [&](Night& own) {
    if (is_only_host && own.children.deadline) search_in_part_of_time_left(own, 4);
  };
  const auto run_and_investigate = [&](Night& own, const Configuration& row) {
    MainError failed_build = run_configuration(own, row);
    own.children.let_next_row_start();
    if (is_only_host && !row.is_planned) {
      add_new_failures_of(own, row);
      search_in_part_of_time_left(own, 2, row.name);
    }
    return failed_build;
  };
  if (MainError error = ConfigurationTasks(night, run_and_investigate).run(continue_searches)) return error;
  if (is_only_host) Investigations(night).run();
  write_lines(night.shard_file(night.shard, "done"), {});
  return std::nullopt;
}

void investigate_night(Night& night) {
  for (const Configuration& row : night.table) {
    try {
      if (!row.is_planned) add_new_failures_of(night, row);
    } catch (const Error& error) {
      fmt::print(stderr, "o2lab: warning: {}: {}\n", row.name, error.what());
    }
  }
  Investigations(night).run();
}

}  // namespace o2lab
