// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab nightly: starts, continues and reports nights. Make, systemd, Slurm and the CI files all call it.
#include <algorithm>

#include "base/text/strings.h"
#include "cli/command.h"
#include "commands/nightly/investigation/kernel_tree.h"
#include "commands/nightly/schedule/night_accelerators.h"
#include "commands/nightly/schedule/night_scheduler.h"
#include "commands/nightly/shards/night_plan.h"
#include "commands/nightly/summary/night_notifier.h"
#include "commands/nightly/summary/night_summary_text.h"
#include "commands/nightly/table/night_items.h"
#include "commands/nightly/tested_tree.h"
#include "kernel/lockdep_build.h"
#include "run/run_trials.h"

namespace o2lab {

namespace {

/// A night keeps its builds. Without a limit, a night without a budget would try a bad build for ever.
constexpr size_t kMaxStopsOfNight = 5;

int64_t unix_seconds_now() {
  return (to_ns(Clock::now()) + wall_offset_ns()) / 1'000'000'000;
}

int64_t number_in_file(const fs::path& file) {
  return parse_number<int64_t>(first_line(read_file_or_empty(file))).value_or(0);
}

/// The rest of the budget is for stopping the nodes and writing the reports.
Duration time_for_tests(Duration budget) {
  return budget - std::min<Duration>(budget / 10, 5min);
}

class NightActions {
 public:
  NightActions(const NightOptions& options, const StopFd& stop, const NightNotifier& notifier)
      : night_(options, stop), options_(night_.options), notifier_(notifier) {}

  int run() {
    const std::string& action = options_.action;
    if (action == "request") {
      write_lines(options_.dir / "requested", {});
      return 0;
    }
    reject_foreign_tree(options_);
    const bool continues_builds = action == "shard" || action == "finish" || action == "report";
    if (continues_builds && night_.dir.empty()) {
      fmt::print(stderr, "o2lab: {}: no nightly run has been started\n", options_.dir.native());
      return 4;
    }
    if (night_.dir == options_.dir && !continues_builds && action != "resume")
      fail(ErrorKind::input, "{}: has a plan.json, so it is one night: use resume, or choose another --dir",
           options_.dir.native());
    if (options_.requires_all_rows && (continues_builds || action == "resume") && !night_.dir.empty() &&
        !requires_all_rows(night_))
      fail(ErrorKind::input,
           "--require-all: {} was started without this option: omit it, or start a new night",
           night_.dir.native());
    if (!continues_builds || !night_.load_table()) night_.table = read_night_table(options_);
    const NightMatrix must_be_valid(options_.dir);
    const fs::path lock_file =
        options_.dir / (action == "shard" ? fmt::format("lock-{}", options_.number) : "lock");
    const UniqueFd lock = try_inherited_lock(lock_file);
    if (!lock)
      fail(ErrorKind::environment, "{}: another o2lab nightly holds this lock: wait for it, or stop it",
           lock_file.native());
    if (action == "shard") return run_one_shard();
    if (action == "report") return report(!night_.is_any_shard_running());
    if (action == "finish") return finish();
    // A new night would replace the builds of these shards, and could remove their results.
    if (night_.is_any_shard_running())
      fail(ErrorKind::environment, "{}: a shard is still running: wait for it, or stop it",
           night_.dir.native());
    if (options_.keep) {
      night_.prune_nights(*options_.keep);
      night_.prune_builds(*options_.keep);
    }
    night_.require_free_space();
    return action == "build" ? build() : run_on_this_host();
  }

 private:
  int report(bool is_final, bool notifies = true) {
    if (night_.has_plan()) night_.load_table();
    const NightSummary summary = write_night_report(night_);
    const bool merges = night_.has_plan() && (is_final || options_.action == "report");
    const int code = merges ? merge_planned_runs(night_) : summary.exit_code;
    fs::path page = night_.dir / "index.html";
    if (!options_.export_dir.empty()) {
      export_night(night_, summary, options_.export_dir);
      page = fs::absolute(options_.export_dir) / "morning.html";
    }
    const std::string text = fmt::format("{}report: {}\n", night_text(summary), page.native());
    fmt::print("\n{}", text);
    if (notifies) notifier_.set_message(text, page);
    // night.sh may merge a night at any time, also one that night-latest.sh has yet to continue.
    if (is_final && night_.dir != options_.dir) write_lines(night_.dir / "reported", {});
    return code;
  }

  /// A service restarts after such an error, so only the first one of a night is sent.
  int stop_at(const Error& error) {
    append_line(night_.dir / "stops", first_line(error.what()));
    report(false, lines_of_file(night_.dir / "stops").size() == 1 || options_.action != "continue");
    std::fflush(stdout);
    print_fatal_error(error);
    return exit_code(error.kind());
  }

  /// The failures of a night that was cut short are no longer new in the next one, which must report them.
  std::vector<std::string> report_previous_night() {
    if (night_.dir.empty() || fs::exists(night_.dir / "reported")) return {};
    Night previous = night_;
    previous.load_table();
    const NightSummary summary = write_night_report(previous);
    fmt::print("== the nightly run {} was cut short: its report follows\n{}", night_.name(),
               night_text(summary));
    if (previous.has_plan()) merge_planned_runs(previous);
    if (!previous.base().empty()) return {};
    std::vector<std::string> out = lines_of_file(night_.dir / "earlier-findings");
    for (const NightNote& note : summary.notes)
      if (note.topic <= NightNote::Topic::problem && std::ranges::count(out, note.line()) == 0)
        out.push_back(fmt::format("the nightly run {} was cut short: {}", night_.name(), note.line()));
    return out;
  }

  void start_planned_night() {
    const fs::path file = options_.dir / "next-plan.json";
    create_plan(night_, file);
    const std::vector<std::string> findings = report_previous_night();
    night_.start(1, NightMatrix(options_.dir).json.value("night", ""));
    write_lines(night_.dir / "earlier-findings", findings);
    fs::rename(file, night_.plan_file());
    night_.load_table();
  }

  void start_night(int shards) {
    if (options_.starts_plan) return start_planned_night();
    const ListedItems items = list_items(night_);
    std::string base, head;
    std::vector<std::string> changed_files;
    std::vector<Configuration> table = night_.table;
    if (!options_.base.empty()) {
      KernelTree tree(night_, table.front());
      if (tree.is_fetched()) tree.check_out(head = tree.fetch_branch());
      base = tree.resolve(options_.base);
      if (base.empty() || contains(table.front().kernel(), "/"))
        fail(ErrorKind::input,
             "--baseline {}: no such commit: give a git tree that has it as KERNEL_SRC or --git",
             options_.base);
      // A CI job fetches only the two commits, and gets the right base from its server.
      if (const std::string fork = tree.merge_base_with(base); fork.empty())
        fmt::print("== --baseline {}: the tree has no merge base, so that commit itself is the baseline\n",
                   options_.base);
      else
        base = fork;
      table = rows_concerned_by(table, changed_files = tree.changed_files(base));
      if (table.empty())
        fail(ErrorKind::input, "--baseline: every configuration has its own KERNEL_SRC: use another table");
    }
    const std::vector<std::string> findings = report_previous_night();
    night_.table = table;
    night_.start(shards, NightMatrix(options_.dir).json.value("night", ""));
    write_lines(night_.dir / "earlier-findings", findings);
    record_requested_branch(night_);
    if (!base.empty()) write_lines(night_.dir / "base.commit", {base});
    if (!base.empty()) write_lines(night_.changed_files_file(), changed_files);
    const auto builds_lockdep = [&](const Configuration& row) {
      return row.kernel() == kLockdepFlavour && night_.is_selected(row);
    };
    if (!base.empty() && std::ranges::any_of(table, builds_lockdep))
      fmt::print("== unless it is cached, {}\n", first_lockdep_build_text());
    if (!head.empty()) write_lines(night_.dir / "commit", {head});
    night_.store_table();
    plan_items(night_, items);
  }

  void replan_night() {
    if (night_.has_plan()) night_.load_table();
    if (night_.shard_count() != 1)
      fail(ErrorKind::input, "{} has {} shards: use `o2lab nightly shard INDEX`, or start a new run",
           night_.dir.native(), night_.shard_count());
    fmt::print("== continuing the nightly run {}\n", night_.dir.native());
    if (night_.has_plan()) return;
    if (!night_.base().empty()) night_.load_table();
    const ListedItems items = list_items(night_);
    night_.store_table();
    plan_items(night_, items);
  }

  bool is_cut_short() const {
    return !night_.dir.empty() && (night_.shard_count() == 1 || night_.has_plan()) &&
           !fs::exists(night_.dir / "reported");
  }

  bool can_continue() {
    // The next call with --baseline may be for another change.
    if (!is_cut_short() || !options_.base.empty() || !night_.base().empty()) return false;
    if (night_.has_plan() && is_plan_outdated(night_)) {
      fmt::print("nightly run {} cannot be resumed: merging its results so far\n", night_.name());
      return false;
    }
    const int64_t deadline = number_in_file(night_.shard_file(0, "deadline"));
    return lines_of_file(night_.dir / "stops").size() < kMaxStopsOfNight &&
           (deadline == 0 || unix_seconds_now() < deadline);
  }

  /// The deadline is stored, so that a night that continues after a reboot still ends at its original time.
  void load_deadline() {
    const fs::path file = night_.shard_file(0, "deadline");
    if (!fs::exists(file) || options_.action == "resume")
      write_lines(file,
                  {std::to_string(options_.budget ? started_ + time_for_tests(*options_.budget) / 1s : 0)});
    if (const int64_t deadline = number_in_file(file); deadline != 0)
      night_.children.deadline = HostClock::now() + std::chrono::seconds(deadline - unix_seconds_now());
  }

  int run_on_this_host() {
    if (options_.action == "resume" ? !night_.dir.empty() : can_continue()) {
      replan_night();
    } else if (options_.action != "continue" || fs::exists(options_.dir / "requested")) {
      start_night(1);
    } else if (is_cut_short()) {
      return report(true);
    } else {
      fmt::print("no nightly run is pending\n");
      return 0;
    }
    load_deadline();
    try {
      if (const MainError error = run_night_shard(night_)) return stop_at(*error);
    } catch (const NightInterrupted&) {
      report(false);
      throw;
    }
    // A request that arrived during this night must not start another one at the next boot.
    fs::remove(options_.dir / "requested");
    return report(true);
  }

  int build() {
    start_night(options_.number);
    if (const MainError error = build_night(night_)) return stop_at(*error);
    const Configuration& main = night_.table.front();
    if (fs::exists(night_.dir_of(main) / "compile-error")) return 1;
    if (options_.compares_in_build) compare_accelerators_if_needed(night_, main, night_.dir_of(main));
    return 0;
  }

  /// A shard counts the time that it has run, because it may wait for hours after a requeue.
  int run_one_shard() {
    night_.shard = options_.number;
    if (night_.shard >= night_.shard_count())
      fail(ErrorKind::input, "shard {}: no such shard: the nightly run has {}, numbered from 0", night_.shard,
           night_.shard_count());
    const fs::path file = night_.shard_file(night_.shard, "seconds");
    const HostClock::time_point began = HostClock::now() - std::chrono::seconds(number_in_file(file));
    if (options_.budget) night_.children.deadline = began + time_for_tests(*options_.budget);
    night_.children.on_poll = [file, began, saved = HostClock::now()]() mutable {
      if (HostClock::now() - saved < 10s) return;
      saved = HostClock::now();
      write_lines(file, {std::to_string((saved - began) / 1s)});
    };
    if (const MainError error = run_night_shard(night_)) throw Error(*error);
    return night_.has_plan() ? exit_code_of_planned_shard(night_) : 0;
  }

  int finish() {
    if (night_.is_any_shard_running()) return report(false);
    if (options_.budget) night_.children.deadline = HostClock::now() + time_for_tests(*options_.budget / 4);
    try {
      investigate_night(night_);
    } catch (const NightInterrupted&) {
      fmt::print("== the search for culprits was interrupted\n");
    }
    return report(true);
  }

  Night night_;
  const NightOptions& options_;
  const NightNotifier& notifier_;
  const int64_t started_ = unix_seconds_now();
};

}  // namespace

int nightly_command(Args& args) {
  const std::optional<NightOptions> options = parse_night_options(args);
  if (!options) return 0;
  const NightNotifier notifier;
  const int code = run_supervised([&](const StopFd& stop) {
    try {
      return NightActions(*options, stop, notifier).run();
    } catch (const NightInterrupted&) {
      return kInterrupted;
    } catch (const std::exception& error) {
      notifier.set_message(fmt::format("nightly run: {}\n", error.what()));
      throw;
    }
  });
  return options->action == "shard" ? code : notifier.send(options->notify, code);
}

}  // namespace o2lab
