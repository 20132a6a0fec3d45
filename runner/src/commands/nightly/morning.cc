// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace o2lab {
namespace {

constexpr int64_t kOneWeekNs = int64_t{7} * 24 * 3600 * 1'000'000'000;

void append_if_absent(std::vector<std::string>& all, const std::string& one) {
  if (std::find(all.begin(), all.end(), one) == all.end()) all.push_back(one);
}

/// Adds to the report the cases that had a verdict in the previous week but are missing from the latest
/// nightly run. If nothing at all ran on a kernel flavour and topology, adds one entry for that combination
/// instead.
void find_missing(NightlyReport& report, const std::vector<StoredCase>& tonight,
                  const std::vector<StoredCase>& earlier) {
  using FlavourAndTopology = std::pair<std::string, std::string>;
  std::set<FlavourAndTopology> configurations;
  std::set<CaseKey> ran;
  std::map<CaseKey, std::string> skipped;
  for (const StoredCase& one : tonight) {
    configurations.insert({one.flavour, one.topology});
    if (one.verdict == "skip")
      skipped[key_of(one)] = one.reason;
    else
      ran.insert(key_of(one));
  }
  const int64_t from = report.night.empty() ? 0 : report.night.front().started_ns - kOneWeekNs;
  std::map<CaseKey, MissingCase> missing, not_run;
  for (const StoredCase& one : earlier) {  // later entries overwrite earlier ones
    if (!one.has_verdict() || one.started_ns < from) continue;
    CaseKey key = key_of(one);
    if (configurations.count({key.flavour, key.topology}) == 0)
      not_run[{"", key.flavour, key.topology}] = {{"", key.flavour, key.topology}, one.run, one.started, ""};
    else if (ran.count(key) == 0)
      missing[key] = {key, one.run, one.started, skipped.count(key) == 0 ? "" : skipped.at(key)};
  }
  for (auto& [key, one] : missing) report.missing.push_back(std::move(one));
  for (auto& [key, one] : not_run) report.not_run.push_back(std::move(one));
}

}  // namespace

std::vector<NightlyKernelReport> group_kernel_reports(const std::vector<StoredCase>& tonight,
                                                      const std::vector<SeenReport>& known_reports) {
  std::vector<NightlyKernelReport> out;
  for (const StoredCase& one : tonight)
    for (const StoredReport& report : one.reports) {
      auto known = std::find_if(out.begin(), out.end(), [&](const NightlyKernelReport& r) {
        return is_same_report(r.fingerprint, report.fingerprint);
      });
      if (known == out.end()) {
        NightlyKernelReport added;
        added.fingerprint = report.fingerprint;
        added.kind = report.kind;
        added.linked_run = added.first_run = one.run;
        added.linked_folder = one.folder;
        added.first_started = one.started;
        known = out.insert(out.end(), std::move(added));
      }
      if (known->fingerprint.frames.size() < report.fingerprint.frames.size())
        known->fingerprint = report.fingerprint;
      ++known->count;
      append_if_absent(known->cases, one.name);
      append_if_absent(known->nodes, "node" + std::to_string(report.node));
      append_if_absent(known->runs, one.run);
    }
  for (NightlyKernelReport& report : out) {
    const auto before = std::find_if(known_reports.begin(), known_reports.end(), [&](const SeenReport& one) {
      return is_same_report(one.fingerprint, report.fingerprint);
    });
    report.is_new = before == known_reports.end();
    if (report.is_new) continue;
    report.first_run = before->run;
    report.first_started = before->started;
  }
  std::stable_sort(out.begin(), out.end(), [](const NightlyKernelReport& a, const NightlyKernelReport& b) {
    return std::pair(!a.is_new, b.count) < std::pair(!b.is_new, a.count);
  });
  return out;
}

std::vector<const NightlyCase*> NightlyReport::of(CaseStatus status) const {
  std::vector<const NightlyCase*> out;
  for (const NightlyCase& one : cases)
    if (one.status == status) out.push_back(&one);
  return out;
}

bool NightlyReport::has_anything_new() const {
  const auto is_new = [](const auto& one) { return one.is_new; };
  return !unfinished.empty() || std::any_of(cases.begin(), cases.end(), is_new) ||
         std::any_of(times.slower.begin(), times.slower.end(), is_new) ||
         std::any_of(reports.begin(), reports.end(), is_new);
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
                                   const std::vector<SeenReport>& known_reports) {
  NightlyReport out;
  out.night = std::move(night);
  out.cases = classify_cases(tonight, earlier);
  out.times = find_duration_changes(tonight, earlier);
  out.reports = group_kernel_reports(tonight, known_reports);
  find_missing(out, tonight, earlier);
  return out;
}

}  // namespace o2lab
