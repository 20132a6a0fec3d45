// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/summary/night_comparison.h"

#include <algorithm>
#include <limits>

#include "base/files/paths.h"
#include "cli/bug_rates.h"
#include "commands/nightly/investigation/retry_history.h"
#include "commands/nightly/table/night_items.h"
#include "history/history.h"
#include "history/stored_runs.h"
#include "report/text/summary_line.h"
#include "stats/unrepeated_failures.h"

namespace o2lab {

namespace {

constexpr int kComparedRuns = 30, kKeptRuns = 100;
constexpr const char* kInMemoryDatabase = ":memory:";

void store_night_runs(RunHistory& history, const std::vector<NightRun>& runs) {
  const std::vector<StoredRun> stored = history.stored_runs();
  for (const auto& [dir, run] : runs) {
    const VerdictCounts counts = count_results(run.cases);
    const auto old = std::ranges::find(stored, run.id, &StoredRun::id);
    const bool has_events = fs::exists(dir / "events.jsonl");
    // `o2lab run` has usually stored the same results.
    if (has_events && old != stored.end() && old->finished && old->passed == counts.passed &&
        old->failed == counts.failed && old->skipped == counts.skipped &&
        old->ended_ns - old->started_ns == run.duration.count())
      continue;
    history.add(run, dir, {run.id});
  }
}

std::vector<Finding> failures_in_last_run_of(const Night& night, const ItemResult& item) {
  std::vector<Finding> out;
  // The directory of an item is named like its log.
  if (const std::vector<NightRun> runs = runs_in((night.options.dir / item.link).replace_extension());
      !runs.empty())
    for (const CaseResult& one : runs.back().run.cases)
      if (one.failed() &&
          (one.messages.empty() || !one.messages.front().text.starts_with(kReproducedOnGoodKernel)))
        std::ranges::move(failures_of(one), std::back_inserter(out));
  return out;
}

/// Returns the items of a kind other than `cases` as the cases of one run, so that the same rule judges them.
NightRun items_as_run(const Night& night, const Configuration& row) {
  NightRun out{night.dir_of(row), {}};
  out.run.id = night.name();
  out.run.kernel.flavour = row.kernel();
  out.run.topology = kTopologyPerCase;
  out.run.wall_offset =
      Duration(std::chrono::file_clock::to_sys(fs::last_write_time(night.dir / "shards")).time_since_epoch())
          .count();
  std::map<std::string, ItemResult> last;
  for (const ItemResult& item : item_results_of(night, row))
    if (item.result != "interrupted") last[item.item] = item;
  for (const auto& [name, item] : last) {
    CaseResult& one = out.run.cases.emplace_back();
    one.suite = row.kind;
    one.name = name;
    one.host_time = std::chrono::seconds(item.seconds);
    for (const Verdict verdict : {Verdict::fail, Verdict::skip, Verdict::error})
      if (item.result == name_of(verdict)) one.verdict = verdict;
    const std::vector<Finding> failures =
        one.verdict == Verdict::fail ? failures_in_last_run_of(night, item) : std::vector<Finding>();
    // The failed cases of a suite or sweep are judged one by one, and the item adds nothing to them.
    if (item_kind_of(row).has_runs && !failures.empty()) {
      one.verdict = Verdict::pass;
      continue;
    }
    if (std::ranges::any_of(item.findings,
                            [](const std::string& text) { return text.starts_with(kFailsInAnotherWay); }))
      one.messages = failures;
    for (const std::string& text : item.findings)
      one.messages.push_back({.text = text, .kind = FindingKind::check});
    if (one.messages.empty() && !item.reason.empty()) one.messages.push_back({item.reason});
  }
  return out;
}

/// A finding that the base has too may be much more frequent with the change.
void request_comparisons_with_base(NightlyCase& one) {
  const FailureRate& base = one.earlier_failure_rate;
  for (FindingStanding& finding : one.findings)
    if (finding.occurred_before && finding.novelty != Novelty::is_new &&
        (!finding.is_excused || (!finding.bug.empty() && finding.can_continue && base.failed < base.ran) ||
         (stands_for_retries(finding.finding) && !races_in(one.linked_result).empty()))) {
      finding.needs_comparison = true;
      finding.last_good_run_id = one.run_failure_rates.front().run_id;
    }
}

/// The kernel of a pass under TCG may already have a race that needs KVM. An older kernel must have a commit,
/// because its build may have left the cache.
void prefer_good_run_with_same_accel_and_clock(FindingStanding& finding, const CaseKey& key,
                                               const std::vector<StoredCase>& earlier, RunHistory& baseline) {
  if (finding.is_excused || finding.last_good_run_id.empty()) return;
  CaseResults of_case;
  for (const StoredCase& one : earlier)
    if (one.name == key.name && key_of(one) == key) of_case.push_back(&one);
  const StoredCase* pass = last_pass_with(finding.accel_and_clock, of_case, finding.last_good_run_id);
  if (pass != nullptr && !baseline.kernel_of_run(pass->run_id).commit.empty())
    finding.last_good_run_id = pass->run_id;
}

/// `baseline` may be `history`.
NightComparison compare_night_runs(const std::vector<NightRun>& runs, RunHistory& history,
                                   RunHistory& baseline) {
  NightComparison out;
  store_night_runs(history, runs);
  out.runs = history.stored_runs();
  std::vector<StoredRun> latest;
  for (const StoredRun& stored : out.runs) {
    const auto run = std::ranges::find(runs, stored.id, [](const NightRun& one) { return one.run.id; });
    if (run == runs.end()) continue;
    latest.push_back(stored);
    out.kernels[stored.id] = run->run.kernel;
    std::ranges::move(history.cases("*", stored.id), std::back_inserter(out.tonight));
  }
  if (latest.empty()) return out;
  const int64_t before =
      &baseline == &history ? latest.front().started_ns : std::numeric_limits<int64_t>::max();
  if (&baseline != &history) std::ranges::move(baseline.stored_runs(), std::back_inserter(out.runs));
  out.earlier = baseline.earlier_cases(before, kComparedRuns, true);
  adopt_kernel_names(out.earlier, out.tonight);
  out.report = build_nightly_report(latest, out.tonight, out.earlier, baseline.kernel_reports_before(before),
                                    AcceptedCosts(repository_root()), recorded_bug_rate);
  out.report.unchecked = history.unchecked_text_of(out.tonight);
  if (&baseline != &history) std::ranges::for_each(out.report.cases, request_comparisons_with_base);
  for (NightlyCase& one : out.report.cases)
    for (FindingStanding& finding : one.findings) {
      prefer_good_run_with_same_accel_and_clock(finding, one.key, out.earlier, baseline);
      if (!out.kernels.contains(finding.last_good_run_id))
        out.kernels[finding.last_good_run_id] = baseline.kernel_of_run(finding.last_good_run_id);
    }
  return out;
}

/// The results of a proposed change must not enter the history of the branch.
NightComparison compare_with_base(const std::vector<NightRun>& runs,
                                  const std::vector<fs::path>& shard_dirs) {
  RunHistory history(kInMemoryDatabase), base(kInMemoryDatabase);
  for (const fs::path& shard : shard_dirs) store_night_runs(base, runs_in(shard / "base"));
  return compare_night_runs(runs, history, base);
}

/// The host of a shard has only a copy of the history.
void keep_state_of_shards(const Night& night, const Configuration& row) {
  const char* name = item_kind_of(row).state_file;
  if (name == nullptr) return;
  for (const fs::path& shard : entries_matching(night.dir_of(row), "shard-*"))
    for (const fs::path& item : entries_matching(shard, "*"))
      if (std::error_code ignored; fs::exists(item / name, ignored))
        write_lines(night.history_file_of(row).parent_path() / name, lines_of_file(item / name));
}

}  // namespace

NightComparison compare_configuration(const Night& night, const Configuration& row) {
  std::vector<NightRun> runs = runs_of(night, row);
  std::ranges::move(runs_in(night.dir_of(row) / "reruns"), std::back_inserter(runs));
  if (row.kind != kCasesKind) runs.push_back(items_as_run(night, row));
  std::erase_if(runs, [](const NightRun& one) { return one.run.cases.empty(); });
  if (runs.empty()) return {};
  if (!night.base().empty()) return compare_with_base(runs, entries_matching(night.dir_of(row), "shard-*"));
  RunHistory history(night.history_file_of(row));
  return compare_night_runs(runs, history, history);
}

NightComparison compare_shard_with_base(const Night& night, const Configuration& row) {
  return compare_with_base(runs_in(night.shard_dir_of(row)), {night.shard_dir_of(row)});
}

void close_history_of(const Night& night, const Configuration& row) try {
  if (night.base().empty()) keep_state_of_shards(night, row);
  if (!night.base().empty() || !fs::exists(night.history_file_of(row))) return;
  if (night.options.keep) RunHistory(night.history_file_of(row)).prune(kKeptRuns);
  // The default history gets the merged run of a plan instead.
  if (!row.is_main || row.is_planned) return;
  RunHistory own;
  store_night_runs(own, runs_of(night, row));
  store_night_runs(own, runs_in(night.dir_of(row) / "reruns"));
} catch (const Error& error) {
  fmt::print(stderr, "o2lab: warning: {}\n", error.what());
}

}  // namespace o2lab
