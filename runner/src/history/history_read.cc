// SPDX-License-Identifier: GPL-2.0-or-later
// The read-only queries of RunHistory.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/text/strings.h"
#include "history/history.h"
#include "report/merge/legs.h"
#include "report/text/text.h"
#include "stats/phase_comparison.h"

namespace o2lab {
namespace {

/// The SQL column list that read_cases() expects. The query must select from `cases c JOIN runs r`.
constexpr const char* kCaseColumns =
    "c.id, r.id, r.started, r.started_ns, r.version, c.flavour, r.kernel_hash, r.topology, r.accel, c.name, c.folder, c.verdict, c.class, c.reason, c.expected, c.duration_ns";

/// The results of one earlier run, restricted to cases that are also in the new run.
struct EarlierRun {
  std::string dir;
  int64_t started_ns = 0;
  EarlierResults::Run counts;
  std::map<CaseKey, std::string> verdicts;
  decltype(EarlierResults::phase_seconds) phase_seconds;

  void add(const CaseKey& key, const std::string& verdict, bool expected) {
    verdicts[key] += verdict.substr(0, 1);
    if (verdict == "pass") ++counts.passed;
    if (verdict == "skip") ++counts.skipped;
    if (verdict == "error" || (verdict == "fail" && !expected)) ++counts.failed;
  }
  /// Adds this run's results to `out`, which already holds the results of newer runs. `wanted` is the number
  /// of cases in the new run. A run with fewer than half of these cases is left out of the HTML report's bar
  /// chart, because the missing cases would look as if they had not passed.
  void add_to(EarlierResults& out, size_t wanted) const {
    constexpr size_t kMaxVerdicts = 10;
    for (const auto& [key, letters] : verdicts) {
      std::string& all = out.verdict_letters_by_case[key];
      all.insert(0, letters);
      if (all.size() > kMaxVerdicts) all.erase(0, all.size() - kMaxVerdicts);
    }
    out.phase_seconds.insert(phase_seconds.begin(), phase_seconds.end());
    if (!verdicts.empty() && 2 * verdicts.size() >= wanted) out.runs.push_back(counts);
  }
};

}  // namespace

EarlierResults RunHistory::earlier_results(const RunResult& run, int max_runs) {
  const std::vector<CaseKey> keys = case_keys_of(run);
  const std::set<CaseKey> wanted(keys.begin(), keys.end());
  EarlierResults out;
  Statement runs = db_.prepare(R"sql(SELECT id, dir, started_ns, started, topology FROM runs
      WHERE started_ns < ? AND id != ? ORDER BY started_ns DESC, dir, id)sql");
  Statement cases =
      db_.prepare("SELECT id, name, flavour, verdict, expected FROM cases WHERE run = ? ORDER BY id");
  Statement times = db_.prepare("SELECT name, measured_ns / 1e9 FROM intervals WHERE case_id = ?");
  EarlierRun one;
  const auto has_enough_runs = [&] { return out.runs.size() >= static_cast<size_t>(max_runs); };
  runs.bind(to_ns(run.started) + run.wall_offset).bind(run.id);
  while (!has_enough_runs() && runs.step()) {
    // A merged run is stored as one row per kernel and topology. These rows are consecutive and have the same
    // directory and start time, and they are combined into one run here.
    if (one.dir != runs.text(1) || one.started_ns != runs.integer(2)) {
      one.add_to(out, wanted.size());
      one = {runs.text(1), runs.integer(2), {runs.text(0), runs.text(3)}, {}, {}};
    } else if (one.counts.id != runs.text(0)) {
      one.counts.id = fs::path(one.dir).filename().native();
    }
    cases.bind(runs.text(0));
    while (cases.step()) {
      const CaseKey key{cases.text(1), cases.text(2), runs.text(4)};
      if (!wanted.contains(key)) continue;
      one.add(key, cases.text(3), !cases.text(4).empty());
      times.bind(cases.integer(0));
      while (times.step())
        if (is_phase_interval_name(times.text(0)))
          one.phase_seconds.insert({{key, times.text(0)}, times.real(1)});
      times.run();
    }
    cases.run();
  }
  if (!has_enough_runs()) one.add_to(out, wanted.size());
  std::reverse(out.runs.begin(), out.runs.end());
  return out;
}

std::vector<std::string> RunHistory::run_ids_matching(const std::string& pattern) {
  std::vector<std::string> out;
  Statement found = db_.prepare("SELECT id FROM runs WHERE id GLOB ? ORDER BY started_ns");
  found.bind(pattern);
  while (found.step()) out.push_back(found.text(0));
  return out;
}

std::vector<StoredRun> RunHistory::stored_runs() {
  std::vector<StoredRun> out;
  Statement found = db_.prepare(R"sql(SELECT id, dir, started_ns, started_ns + duration_ns, started, flavour,
      version, kernel_hash, accel, topology, host, command, passed, failed, skipped, coalesce(whole, 1)
      FROM runs ORDER BY started_ns, id)sql");
  while (found.step()) {
    StoredRun one;
    one.id = found.text(0);
    one.dir = found.text(1);
    one.started_ns = found.integer(2);
    one.ended_ns = found.integer(3);
    one.started = found.text(4);
    one.flavour = found.text(5);
    one.kernel_version = found.text(6);
    one.kernel_hash = found.text(7);
    one.qemu_accelerator = found.text(8);
    one.topology = found.text(9);
    one.host = found.text(10);
    one.command = found.text(11);
    one.passed = found.integer(12);
    one.failed = found.integer(13);
    one.skipped = found.integer(14);
    one.finished = found.integer(15) != 0;
    out.push_back(std::move(one));
  }
  return out;
}

std::vector<StoredCase> RunHistory::read_cases(Statement& found) {
  std::vector<StoredCase> out;
  Statement intervals = db_.prepare(
      "SELECT name, measured_ns, lower_ns, upper_ns, ok FROM intervals WHERE case_id = ? ORDER BY rowid");
  Statement reports =
      db_.prepare("SELECT node, kind, title, frames FROM reports WHERE case_id = ? ORDER BY rowid");
  while (found.step()) {
    StoredCase one;
    one.id = found.integer(0);
    one.run_id = found.text(1);
    one.run_start_time = found.text(2);
    one.started_ns = found.integer(3);
    one.flavour = found.text(5);
    one.kernel = one.flavour + " " + found.text(4);
    one.kernel_hash = found.text(6);
    one.topology = found.text(7);
    one.qemu_accelerator = found.text(8);
    one.name = found.text(9);
    one.case_dir = found.text(10);
    one.verdict = found.text(11);
    one.failure_class = found.text(12);
    one.reason = found.text(13);
    one.expected_failure_reason = found.text(14);
    one.duration = Duration(found.integer(15));
    intervals.bind(one.id);
    while (intervals.step())
      one.intervals.push_back({intervals.text(0), intervals.time(1), intervals.time(2), intervals.time(3),
                               intervals.integer(4) != 0});
    intervals.run();
    reports.bind(one.id);
    while (reports.step())
      one.kernel_reports.push_back({static_cast<int>(reports.integer(0)),
                                    reports.text(1),
                                    {reports.text(2), split_lines(reports.text(3))}});
    reports.run();
    out.push_back(std::move(one));
  }
  read_costs(out);
  // The details of older releases lack the accelerator.
  for (StoredCase& one : out)
    if (one.qemu_accelerator == "kvm" || one.qemu_accelerator == "tcg")
      one.accel_and_clock.accel = one.qemu_accelerator;
  read_details(out);
  return out;
}

std::vector<StoredCase> RunHistory::cases(const std::string& name_pattern, const std::string& run_pattern) {
  Statement found = db_.prepare(fmt::format(
      "SELECT {} FROM cases c JOIN runs r ON c.run = r.id WHERE c.name GLOB ? AND r.id GLOB ? ORDER BY r.started_ns, c.id",
      kCaseColumns));
  found.bind(name_pattern).bind(run_pattern);
  return read_cases(found);
}

std::vector<StoredCase> RunHistory::earlier_cases(int64_t before_ns, int max_runs, bool joins_kernels) {
  Statement found = db_.prepare(fmt::format(
      R"sql(SELECT {}
      FROM (SELECT n.id AS id,
                   DENSE_RANK() OVER (PARTITION BY n.name, {} m.topology, n.verdict = 'skip'
                                      ORDER BY m.started_ns DESC, m.id) AS back
            FROM cases n JOIN runs m ON n.run = m.id WHERE m.started_ns < ?) near
      JOIN cases c ON c.id = near.id JOIN runs r ON c.run = r.id
      WHERE near.back <= ? ORDER BY r.started_ns, c.id)sql",
      kCaseColumns, joins_kernels ? "" : "n.flavour,"));
  found.bind(before_ns).bind(max_runs);
  return read_cases(found);
}

std::vector<FirstSeenKernelReport> RunHistory::kernel_reports_before(int64_t before_ns) {
  std::vector<FirstSeenKernelReport> out;
  // With min() in a GROUP BY query, SQLite takes r.id and r.started from the row with the smallest
  // started_ns, which is the first run with the report.
  Statement found = db_.prepare(R"sql(SELECT p.title, p.frames, r.id, r.started, min(r.started_ns)
      FROM reports p JOIN cases c ON p.case_id = c.id JOIN runs r ON c.run = r.id
      WHERE r.started_ns < ? GROUP BY p.title, p.frames ORDER BY min(r.started_ns))sql");
  found.bind(before_ns);
  while (found.step())
    out.push_back({{found.text(0), split_lines(found.text(1))}, found.text(2), found.text(3)});
  return out;
}

}  // namespace o2lab
