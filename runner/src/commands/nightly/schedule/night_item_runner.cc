// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/schedule/night_item_runner.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "commands/nightly/schedule/night_builds.h"
#include "commands/nightly/table/night_items.h"
#include "report/outcome.h"
#include "sweep/sweep_state.h"

namespace o2lab {

namespace {

bool is_whole_sweep(const fs::path& run_dir) {
  const std::vector<SweepPoint> points = SweepState::load(run_dir).points;
  return !points.empty() && std::ranges::count(points, PointOutcome::not_run, &SweepPoint::outcome) == 0;
}

class ItemRunner {
 public:
  ItemRunner(Night& night, const Configuration& row)
      : night_(night), row_(row), kind_(item_kind_of(row)), dir_(night.shard_dir_of(row)) {}

  void run() {
    night_.children.run_jobs([this] { return next_job(); });
  }

 private:
  fs::path log_of(const std::string& item) const { return dir_ / (item + ".log"); }

  void copy_state_file(const fs::path& from, const fs::path& to) const {
    if (kind_.state_file != nullptr && fs::exists(from / kind_.state_file))
      write_lines(to / kind_.state_file, lines_of_file(from / kind_.state_file));
  }

  std::optional<ChildJob> next_job() {
    for (std::vector<std::string> due; !(due = due_items(night_, row_, attempted_)).empty();) {
      const std::string& item = due.front();
      attempted_.insert(item);
      ItemCommand next = kind_.command(night_, row_, item, dir_ / item);
      if (!retried_.contains(item)) write_file(log_of(item), next.skip_reason);
      if (!next.skip_reason.empty()) {
        record({item, "skip", next.skip_reason}, Clock::now());
        continue;
      }
      // The runs of an interrupted attempt may have findings.
      if (!kind_.has_runs && !retried_.contains(item)) fs::remove_all(dir_ / item);
      const fs::path state = night_.history_file_of(row_).parent_path();
      if (!fs::exists(dir_ / item)) copy_state_file(state, dir_ / item);
      const fs::path resumed = next.is_resumable ? run_to_resume(item) : fs::path();
      if (!resumed.empty()) next.command = resume_command(night_, row_, resumed);
      next.command.log = log_of(item);
      next.command.labs = kind_.labs;
      return ChildJob{next.command, [this, item, state, resumed](const ChildResult& ended) {
                        copy_state_file(dir_ / item, state);
                        const ItemResult result = result_of(item, ended);
                        if ((!resumed.empty() && mark_if_not_resumable(resumed, ended)) ||
                            (result.findings.size() == 1 && result.findings[0] == kind_.finding_to_retry &&
                             retried_.insert(item).second))
                          attempted_.erase(item);
                        else
                          record(result, Clock::now() - ended.took);
                      }};
    }
    return std::nullopt;
  }

  std::optional<NightRun> last_run_of(const std::string& item) const {
    std::vector<NightRun> runs = runs_in(dir_ / item);
    return runs.empty() ? std::nullopt : std::optional(std::move(runs.back()));
  }

  /// Returns an empty path if the item needs a new run.
  fs::path run_to_resume(const std::string& item) const {
    const std::optional<NightRun> last = last_run_of(item);
    return last && may_be_resumable(last->dir) ? last->dir : fs::path();
  }

  /// The exit code of a suite is only about the tests that ended before the deadline. The report takes their
  /// failures from the run, also for an interrupted item.
  bool was_cut_off(const std::string& item) const {
    if (!kind_.has_runs) return false;
    const std::optional<NightRun> last = last_run_of(item);
    if (!last || !last->run.unmet.empty()) return false;
    // The next night continues a sweep, so a part of it is normally enough.
    if (kind_.state_file != nullptr) return requires_all_rows(night_) && !is_whole_sweep(last->dir);
    const RunResult& run = last->run;
    return std::ranges::any_of(run.cases, is_skipped_for_budget) ||
           (!run.unfinished.empty() && !night_.children.has_time());
  }

  /// Describes the first case of the item's last run that has this verdict, and has no excuse.
  std::optional<std::string> reason_for(Verdict verdict, const std::string& item) const {
    if (const std::optional<NightRun> last = last_run_of(item))
      for (const CaseResult& one : last->run.cases)
        if (one.verdict == verdict && !one.failed_as_expected())
          return to_truncated_line(one.full_name() + ": " + first_line(one.reason()));
    return std::nullopt;
  }

  ItemResult result_of(const std::string& item, const ChildResult& ended) const {
    if (ended.code == 0 && kind_.exits_with_0_despite_findings)
      if (const std::vector<std::string> findings = kind_.findings(dir_ / item); !findings.empty())
        return {.item = item, .result = "fail", .reason = findings.front(), .findings = findings};
    if ((ended.code == 0 || ended.code == 1) && was_cut_off(item)) {
      const std::optional<std::string> error = reason_for(Verdict::error, item);
      return {item, error ? "error" : "interrupted", error.value_or("")};
    }
    if (ended.code == 0) return {item, "pass"};
    if (!night_.children.has_time() && !(kind_.has_runs && ended.code == 1)) return {item, "interrupted"};
    const std::string log = read_file_or_empty(log_of(item));
    // The tests of o2lab may call make, which exits with 2 for any failure.
    const bool has_failed = ended.code == 1 || (ended.code == 2 && kind_.needs_checkout);
    ItemResult out{item,
                   has_failed         ? "fail"
                   : ended.code == 77 ? "skip"
                                      : "error",
                   to_truncated_line(last_line(log))};
    if (out.result != "skip" && kind_.has_runs)
      out.reason = reason_for(has_failed ? Verdict::fail : Verdict::error, item).value_or(out.reason);
    if (kind_.error_reason != nullptr)
      if (const std::string reason = kind_.error_reason(dir_ / item); !reason.empty())
        out.reason = to_truncated_line(reason);
    if (!has_failed) return out;
    if (kind_.findings != nullptr) out.findings = kind_.findings(dir_ / item);
    for (const std::string& line : split_lines(log))
      if (line.starts_with("not ok")) out.findings.push_back(out.reason = to_truncated_line(line));
    if (out.findings.empty()) out.findings.push_back(fmt::format("failed: see {}.log", item));
    return out;
  }

  void record(ItemResult result, TimePoint began) const {
    result.time = wall_time(began).substr(0, 19) + "Z";
    result.seconds = (Clock::now() - began) / 1s;
    result.link = log_of(result.item).lexically_relative(night_.options.dir);
    fmt::print("{}: {}: {}{}\n", row_.name, result.item, result.result,
               result.reason.empty() ? "" : ": " + result.reason);
    append_line(dir_ / "results.jsonl", json_text(nlohmann::json(result)));
  }

  Night& night_;
  const Configuration& row_;
  const ItemKind& kind_;
  fs::path dir_;
  std::set<std::string> attempted_, retried_;
};

}  // namespace

void run_due_items(Night& night, const Configuration& row) {
  const auto tree = item_kind_of(row).builds_kernels ? hold_tree_at_commit_of_night(night, row) : nullptr;
  ItemRunner(night, row).run();
}

}  // namespace o2lab
