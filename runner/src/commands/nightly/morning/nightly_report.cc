// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning/nightly_report.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "console/kernel_report.h"
#include "judge/bug_effects.h"
#include "stats/finding_runs.h"

namespace o2lab {
namespace {

constexpr int64_t kOneWeekNs = int64_t{7} * 24 * 3600 * 1'000'000'000;

void append_if_absent(std::vector<std::string>& all, const std::string& one) {
  if (std::find(all.begin(), all.end(), one) == all.end()) all.push_back(one);
}

bool is_skipped_for_own_reason(const StoredCase& result) {
  return result.verdict == "skip" && result.has_details && !result.was_cut_off;
}

/// Adds to the report the cases that had a verdict in the previous week but are missing from the latest
/// nightly run. If nothing at all ran on a kernel flavour and topology, adds one entry for that combination
/// instead.
void add_missing_cases(NightlyReport& report, const std::vector<StoredCase>& tonight,
                       const std::vector<StoredCase>& earlier) {
  using FlavourAndTopology = std::pair<std::string, std::string>;
  std::set<FlavourAndTopology> configurations;
  std::set<CaseKey> ran, lost;
  std::map<CaseKey, std::string> skipped;
  for (const StoredCase& one : tonight) {
    configurations.insert({one.flavour, one.topology});
    if (is_skipped_for_own_reason(one)) lost.insert(key_of(one));
    if (one.verdict == "skip")
      skipped[key_of(one)] = one.reason;
    else
      ran.insert(key_of(one));
  }
  const int64_t from = report.runs.empty() ? 0 : report.runs.front().started_ns - kOneWeekNs;
  std::map<CaseKey, MissingCase> missing, not_run;
  for (const StoredCase& one : earlier) {  // later entries overwrite earlier ones
    const CaseKey key = key_of(one);
    const bool is_lost = lost.contains(key);
    if (is_skipped_for_own_reason(one) && missing.contains(key)) missing.at(key).is_new = false;
    if (!one.has_verdict() || (one.started_ns < from && !is_lost)) continue;
    if (configurations.count({key.flavour, key.topology}) == 0)
      not_run[{"", key.flavour, key.topology}] = {
          {"", key.flavour, key.topology}, one.run_id, one.run_start_time, ""};
    else if (ran.count(key) == 0)
      missing[key] = {key,     one.run_id, one.run_start_time, skipped.count(key) == 0 ? "" : skipped.at(key),
                      is_lost, is_lost};
  }
  for (auto& [key, one] : missing) report.missing_cases.push_back(std::move(one));
  for (auto& [key, one] : not_run) report.missing_configurations.push_back(std::move(one));
}

/// Returns true if the kernel reports of `result` cannot be news. A case passes only if it has provoked or
/// tolerates its reports. An expected failure shows what the known bug looks like if it is the first of its
/// case, or if the case has never run on another kernel. Other expected failures are compared, because a
/// record matches only the title of a report and not its stack. An accepted failure is compared on the same
/// kernel too, because its entry may excuse any report.
bool has_only_foreseen_reports(const StoredCase& result, const std::vector<StoredCase>& earlier) {
  if (result.verdict == "pass") return true;
  if (!is_excused(result)) return false;
  bool is_first = true, has_kernel_changed = result.kernel_hash.empty();
  for (const StoredCase& one : earlier) {
    if (one.name != result.name || one.verdict == "skip") continue;
    is_first = is_first && !is_excused(one);
    has_kernel_changed = has_kernel_changed || one.kernel_hash != result.kernel_hash;
  }
  return is_first || (!has_kernel_changed && !result.is_accepted);
}

/// The title of a lockup names the function that the timer happened to interrupt, so one bug has many titles.
bool is_lockup_of_known_bug(const StoredCase& result, const StoredKernelReport& report) {
  const bool is_excused_by_bug = is_excused(result) && !result.is_accepted &&
                                 std::ranges::any_of(result.known_bugs, [](const auto& bug) {
                                   return bug.second == bug_effect::kExcused;
                                 });
  return is_excused_by_bug &&
         (report.kind == name_of(ReportKind::soft_lockup) ||
          report.kind == name_of(ReportKind::hard_lockup) || report.kind == name_of(ReportKind::rcu_stall));
}

}  // namespace

std::vector<NightlyKernelReport> group_kernel_reports(
    const std::vector<StoredCase>& tonight, const std::vector<StoredCase>& earlier,
    const std::vector<FirstSeenKernelReport>& known_reports) {
  std::vector<NightlyKernelReport> out;
  for (const StoredCase& one : tonight) {
    if (has_only_foreseen_reports(one, earlier)) continue;
    for (const StoredKernelReport& report : one.kernel_reports) {
      if (is_lockup_of_known_bug(one, report)) continue;
      auto known = std::find_if(out.begin(), out.end(), [&](const NightlyKernelReport& r) {
        return is_same_report(r.fingerprint, report.fingerprint);
      });
      if (known == out.end()) {
        NightlyKernelReport added;
        added.fingerprint = report.fingerprint;
        added.kind = report.kind;
        added.linked_run_id = added.first_seen_run_id = one.run_id;
        added.linked_case_dir = one.case_dir;
        added.first_seen_time = one.run_start_time;
        known = out.insert(out.end(), std::move(added));
      }
      if (known->fingerprint.frames.size() < report.fingerprint.frames.size())
        known->fingerprint = report.fingerprint;
      ++known->occurrence_count;
      append_if_absent(known->cases, one.name);
      append_if_absent(known->nodes, "node" + std::to_string(report.node));
      append_if_absent(known->runs, one.run_id);
    }
  }
  for (NightlyKernelReport& report : out) {
    const auto before =
        std::find_if(known_reports.begin(), known_reports.end(), [&](const FirstSeenKernelReport& one) {
          return is_same_report(one.fingerprint, report.fingerprint);
        });
    report.is_new = before == known_reports.end();
    if (report.is_new) continue;
    report.first_seen_run_id = before->run_id;
    report.first_seen_time = before->started;
  }
  std::stable_sort(out.begin(), out.end(), [](const NightlyKernelReport& a, const NightlyKernelReport& b) {
    return std::pair(!a.is_new, b.occurrence_count) < std::pair(!b.is_new, a.occurrence_count);
  });
  return out;
}

std::vector<const NightlyCase*> NightlyReport::cases_with_status(CaseStatus status) const {
  std::vector<const NightlyCase*> out;
  for (const NightlyCase& one : cases)
    if (one.status == status) out.push_back(&one);
  return out;
}

bool NightlyReport::has_anything_new() const {
  const auto is_new = [](const auto& one) { return one.is_new; };
  return !unfinished_run_ids.empty() || std::any_of(cases.begin(), cases.end(), is_new) ||
         std::any_of(duration_changes.slower.begin(), duration_changes.slower.end(), is_new) ||
         std::ranges::any_of(missing_cases, is_new) ||
         std::any_of(grown_costs.begin(), grown_costs.end(), is_new) ||
         std::any_of(kernel_reports.begin(), kernel_reports.end(), is_new);
}

std::vector<StoredRun> latest_nightly_runs(std::vector<StoredRun> runs, int64_t now_ns, Duration max_age) {
  const auto newest = std::ranges::max_element(runs, {}, &StoredRun::ended_ns);
  if (newest == runs.end() || now_ns - newest->ended_ns > max_age.count()) return {};
  // The 24-hour window is extended if necessary, so that it includes the newest run even if that run took
  // more than a day.
  const int64_t begin = std::min(newest->started_ns, newest->ended_ns - Duration(24h).count());
  std::erase_if(runs, [&](const StoredRun& run) { return run.started_ns < begin; });
  return runs;
}

NightlyReport build_nightly_report(std::vector<StoredRun> night, const std::vector<StoredCase>& tonight,
                                   const std::vector<StoredCase>& earlier,
                                   const std::vector<FirstSeenKernelReport>& known_reports,
                                   const AcceptedCosts& accepted_costs, const BugRateLookup& bug_rate) {
  NightlyReport out;
  out.runs = std::move(night);
  out.cases = classify_cases(tonight, earlier, bug_rate);
  out.duration_changes = find_duration_changes(tonight, earlier);
  out.grown_costs = find_grown_costs(tonight, earlier, accepted_costs);
  out.kernel_reports = group_kernel_reports(tonight, earlier, known_reports);
  add_missing_cases(out, tonight, earlier);
  return out;
}

}  // namespace o2lab
