// SPDX-License-Identifier: GPL-2.0-or-later
#include "history/history.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/strings.h"
#include "judge/cost_metrics.h"
#include "report/events/run_events.h"
#include "report/merge/legs.h"
#include "report/outcome.h"
#include "report/text/summary_line.h"
#include "report/text/text.h"
#include "stats/phase_comparison.h"

namespace o2lab {

namespace {

fs::path ensure_parent_dir(const fs::path& file) {
  std::error_code ignored;
  fs::create_directories(file.parent_path(), ignored);
  return file;
}

/// The SQL that upgrades each schema version to the next, starting with an empty database. Never change a
/// released migration.
constexpr std::array kMigrations = {
    R"sql(
CREATE TABLE runs(id TEXT PRIMARY KEY, dir TEXT, started_ns INTEGER, started TEXT, duration_ns INTEGER,
  flavour TEXT, version TEXT, kernel_hash TEXT, accel TEXT, topology TEXT, seed TEXT, command TEXT,
  passed INTEGER, failed INTEGER, skipped INTEGER) WITHOUT ROWID;
CREATE TABLE cases(id INTEGER PRIMARY KEY, run TEXT NOT NULL REFERENCES runs(id) ON DELETE CASCADE, name TEXT,
  folder TEXT, flavour TEXT, verdict TEXT, class TEXT, reason TEXT, duration_ns INTEGER, attempts INTEGER,
  UNIQUE(run, folder, name));
CREATE INDEX cases_by_name ON cases(name);
CREATE TABLE intervals(case_id INTEGER NOT NULL REFERENCES cases(id) ON DELETE CASCADE, name TEXT,
  measured_ns INTEGER, lower_ns INTEGER, upper_ns INTEGER, ok INTEGER);
CREATE INDEX intervals_by_case ON intervals(case_id);
CREATE TABLE times(case_id INTEGER NOT NULL REFERENCES cases(id) ON DELETE CASCADE, what TEXT, seconds REAL);
CREATE INDEX times_by_case ON times(case_id);
)sql",
    // Column `whole` is 0 for a run that did not finish.
    R"sql(
ALTER TABLE runs ADD COLUMN host TEXT;
ALTER TABLE runs ADD COLUMN whole INTEGER;
ALTER TABLE cases ADD COLUMN expected TEXT;
CREATE TABLE reports(case_id INTEGER NOT NULL REFERENCES cases(id) ON DELETE CASCADE, node INTEGER, kind TEXT,
  title TEXT, frames TEXT);
CREATE INDEX reports_by_case ON reports(case_id);
)sql",
    // Schema version 3 adds the real time that a case took on the host. The column is null for cases that
    // were stored with an older schema.
    "ALTER TABLE cases ADD COLUMN host_time_ns INTEGER;",
    // Schema version 4 adds the metrics of judge/cost_metrics.h.
    R"sql(
CREATE TABLE costs(case_id INTEGER NOT NULL REFERENCES cases(id) ON DELETE CASCADE, metric TEXT, value REAL);
CREATE INDEX costs_by_case ON costs(case_id);
)sql"};

constexpr auto kNewestSchemaVersion = static_cast<int64_t>(kMigrations.size());
/// The oldest schema version that this code can read. Every o2lab release understands it. The schema is
/// upgraded further only when a write needs a newer column, because older releases refuse a newer database.
constexpr int64_t kMinReadableSchemaVersion = 2;
constexpr int64_t kSchemaVersionWithHostTimeColumn = 3;
constexpr int64_t kSchemaVersionWithCostsTable = 4;

int64_t schema_version(Database& db, const std::string& name = "main") {
  Statement version = db.prepare("PRAGMA " + name + ".user_version");
  version.step();
  return version.integer(0);
}

/// Applies the migrations up to the schema version `target_version`. Must be called within a transaction.
void upgrade_schema(Database& db, int64_t target_version) {
  const int64_t found = schema_version(db);
  for (int64_t step = found; step < target_version; ++step) db.run(kMigrations.at(static_cast<size_t>(step)));
  if (found < target_version) db.run(fmt::format("PRAGMA user_version = {}", target_version));
}

/// The table `costs` also records the use of KVM, because durations are comparable only for one accelerator.
bool belongs_in_costs_table(const std::string& key) {
  return key == kUsedKvmMetric ||
         std::ranges::any_of(kCostMetrics, [&](const CostMetric& metric) { return key == metric.key; });
}

bool needs_costs_table(const CaseResult& result) {
  return std::ranges::any_of(result.facts,
                             [](const auto& fact) { return belongs_in_costs_table(fact.first); });
}

/// Earlier releases read this table when they share the database. Its times count from the death.
std::vector<std::pair<std::string, Duration>> rows_of_times_table(const CaseResult& result) {
  std::vector<std::pair<std::string, Duration>> out;
  for (const Incident& one : result.incidents) {
    const auto end = [&](FailoverPhase phase) { return one.phase(phase).end; };
    if (one.fault_at &&
        (one.fenced_itself || (end(FailoverPhase::fence) && end(FailoverPhase::detection) < one.died_at)))
      out.emplace_back("fenced", one.died_at - *one.fault_at);
    if (const auto at = end(FailoverPhase::detection); at >= one.died_at)
      out.emplace_back("detect", *at - one.died_at);
    if (const auto at = std::max(end(FailoverPhase::lock_recovery), end(FailoverPhase::journal_replay));
        at >= one.died_at)
      out.emplace_back("recover", *at - one.died_at);
  }
  for (const Interval& one : result.intervals)
    if (one.measured && contains(one.name, "stall")) out.emplace_back("resume", *one.measured);
  return out;
}

}  // namespace

fs::path RunHistory::default_file() {
  return state_dir() / "history.db";
}

RunHistory::RunHistory(const fs::path& file) : db_(ensure_parent_dir(file)) {
  const int64_t found = schema_version(db_);
  if (found > kNewestSchemaVersion)
    fail(ErrorKind::input, "{}: written by a newer o2lab (schema {}, this version supports up to {})",
         file.native(), found, kNewestSchemaVersion);
  if (found >= kMinReadableSchemaVersion) return;
  Transaction transaction(db_);
  upgrade_schema(db_, kMinReadableSchemaVersion);
  transaction.commit();
}

bool RunHistory::add(const RunResult& run, const fs::path& run_dir,
                     const std::vector<std::string>& replaces) {
  Transaction transaction(db_);
  for (const std::string& id : replaces) db_.prepare("DELETE FROM runs WHERE id = ?").bind(id).run();
  const VerdictCounts n = count_results(run.cases);
  db_.prepare("INSERT OR IGNORE INTO runs VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?)")
      .bind(run.id)
      // Store the real path of the run directory, because a symlink such as results/latest will point to
      // another run later.
      .bind(fs::weakly_canonical(run_dir).native())
      .bind(to_ns(run.started) + run.wall_offset)
      .bind(run.wall(run.started))
      .bind(int64_t{run.duration.count()})
      .bind(run.kernel.flavour)
      .bind(run.kernel.version)
      .bind(run.kernel.hash)
      .bind(run.accel)
      .bind(run.topology)
      .bind(std::to_string(run.seed))
      .bind(run.command)
      .bind(n.passed)
      .bind(n.failed)
      .bind(n.skipped)
      .bind(host_of(run))
      .bind(run.unfinished.empty() ? 1 : 0)
      .run();
  if (db_.changed_row_count() == 0) return false;
  create_details_tables();
  db_.prepare("INSERT OR REPLACE INTO kernels VALUES(?,?)")
      .bind(run.id)
      .bind(json_text(nlohmann::json(run.kernel)))
      .run();
  const auto has_host_time = [](const CaseResult& c) { return c.waited() != c.duration(); };
  if (std::any_of(run.cases.begin(), run.cases.end(), has_host_time))
    upgrade_schema(db_, kSchemaVersionWithHostTimeColumn);
  if (std::ranges::any_of(run.cases, needs_costs_table)) upgrade_schema(db_, kSchemaVersionWithCostsTable);
  Statement add_case = db_.prepare(
      "INSERT OR IGNORE INTO cases(run, name, folder, flavour, verdict, class, reason, duration_ns, attempts, expected) VALUES(?,?,?,?,?,?,?,?,?,?)");
  Statement add_report = db_.prepare("INSERT INTO reports VALUES(?,?,?,?,?)");
  Statement add_interval = db_.prepare("INSERT INTO intervals VALUES(?,?,?,?,?,?)");
  Statement add_time = db_.prepare("INSERT INTO times VALUES(?,?,?)");
  for (const CaseResult& c : run.cases) {
    add_case.bind(run.id)
        .bind(c.full_name())
        .bind(c.folder())
        .bind(c.flavour.empty() ? run.kernel.flavour : c.flavour)
        .bind(std::string(c.unexpected_pass ? name_of(Verdict::pass) : name_of(c.verdict)))
        .bind(std::string(name_of(c.failure)))
        .bind(to_truncated_line(full_failure_reason(c), 300))
        .bind(int64_t{c.duration().count()})
        .bind(c.attempts)
        .bind(c.failed_as_expected() ? c.expected : "")
        .run();
    if (db_.changed_row_count() == 0) continue;
    const int64_t id = db_.last_insert_rowid();
    add_details(id, c, run);
    if (has_host_time(c))
      db_.prepare("UPDATE cases SET host_time_ns = ? WHERE id = ?")
          .bind(int64_t{c.waited().count()})
          .bind(id)
          .run();
    for (const CaseKernelReport& one : c.kernel_reports) {
      const ReportFingerprint fingerprint = fingerprint_of(one);
      add_report.bind(id)
          .bind(one.node)
          .bind(one.kind)
          .bind(fingerprint.title)
          .bind(fmt::format("{}", fmt::join(fingerprint.frames, "\n")))
          .run();
    }
    std::vector<Interval> intervals = c.intervals;
    std::ranges::move(phase_intervals_of(c), std::back_inserter(intervals));
    for (const Interval& one : intervals)
      add_interval.bind(id)
          .bind(one.name)
          .bind(one.measured)
          .bind(one.lower)
          .bind(one.upper)
          .bind(one.ok ? 1 : 0)
          .run();
    for (const auto& [key, value] : c.facts)
      if (belongs_in_costs_table(key))
        db_.prepare("INSERT INTO costs VALUES(?,?,?)").bind(id).bind(key).bind(value).run();
    for (const auto& [what, took] : rows_of_times_table(c))
      add_time.bind(id).bind(what).bind(to_seconds(took)).run();
  }
  transaction.commit();
  return true;
}

void RunHistory::copy_runs_from(const fs::path& other, const fs::path& folder) {
  // Opening the other database upgrades it to a readable schema.
  { const RunHistory readable(other); }
  db_.prepare("ATTACH ? AS other").bind(other.native()).run();
  {
    Transaction transaction(db_);
    const std::string prefix = (fs::weakly_canonical(folder) / "").native();
    db_.prepare(
           "INSERT INTO main.runs SELECT * FROM other.runs WHERE substr(dir, 1, length(?1)) = ?1 AND NOT EXISTS (SELECT 1 FROM main.runs)")
        .bind(prefix)
        .run();
    if (db_.changed_row_count() > 0) {
      upgrade_schema(db_, schema_version(db_, "other"));
      db_.run("INSERT INTO main.cases SELECT * FROM other.cases WHERE run IN (SELECT id FROM main.runs)");
      std::vector<const char*> tables{"intervals", "times", "reports"};
      if (schema_version(db_, "other") >= kSchemaVersionWithCostsTable) tables.push_back("costs");
      if (has_details("other")) {
        create_details_tables();
        tables.push_back("details");
        db_.run(
            "INSERT INTO main.kernels SELECT * FROM other.kernels WHERE run IN (SELECT id FROM main.runs)");
      }
      for (const char* table : tables)
        db_.run(fmt::format(
            "INSERT INTO main.{0} SELECT * FROM other.{0} WHERE case_id IN (SELECT id FROM main.cases)",
            table));
    }
    transaction.commit();
  }
  db_.run("DETACH other");
}

void RunHistory::read_costs(std::vector<StoredCase>& cases) {
  if (schema_version(db_) < kSchemaVersionWithCostsTable) return;
  Statement costs = db_.prepare("SELECT metric, value FROM costs WHERE case_id = ?");
  for (StoredCase& one : cases) {
    costs.bind(one.id);
    while (costs.step()) one.costs[costs.text(0)] = costs.real(1);
    costs.run();
    if (one.costs.erase(kUsedKvmMetric) > 0) one.qemu_accelerator = "kvm";
  }
}

std::vector<StoredTimes> RunHistory::recent_times(const std::string& flavour, const std::string& topology) {
  constexpr int kMaxResults = 40;
  const int64_t version = schema_version(db_);
  Statement found = db_.prepare(fmt::format(
      R"sql(SELECT name, coalesce({}, duration_ns) / 1e9, duration_ns / 1e9, coalesce({}, -1), verdict = 'pass', accel = 'kvm' OR {}
      FROM (SELECT c.*, r.accel, ROW_NUMBER() OVER (PARTITION BY c.name ORDER BY r.started_ns DESC, c.id DESC) AS back
            FROM cases c JOIN runs r ON c.run = r.id
            WHERE c.verdict IN ('pass', 'fail') AND ? IN ('', c.flavour) AND ? IN ('', r.topology)) recent
      WHERE back <= ? ORDER BY back)sql",
      version >= kSchemaVersionWithHostTimeColumn ? "host_time_ns" : "NULL",
      has_details() ? "(SELECT cpu_ns / 1e9 FROM details WHERE case_id = recent.id)" : "NULL",
      version >= kSchemaVersionWithCostsTable
          ? fmt::format("EXISTS (SELECT 1 FROM costs WHERE case_id = recent.id AND metric = '{}')",
                        kUsedKvmMetric)
          : "0"));
  found.bind(flavour).bind(topology).bind(kMaxResults);
  std::vector<StoredTimes> out;
  while (found.step())
    out.push_back({found.text(0), found.real(1), found.real(2),
                   found.real(3) < 0 ? std::nullopt : std::optional(found.real(3)), found.integer(4) != 0,
                   found.integer(5) != 0});
  return out;
}

void RunHistory::prune(int max_runs) {
  Transaction transaction(db_);
  db_.prepare(R"sql(DELETE FROM cases WHERE id IN (SELECT id FROM
      (SELECT c.id, DENSE_RANK() OVER (PARTITION BY c.name, c.verdict = 'skip' ORDER BY r.started_ns DESC, r.id) AS back
       FROM cases c JOIN runs r ON c.run = r.id) WHERE back > ?))sql")
      .bind(max_runs)
      .run();
  db_.run("DELETE FROM runs WHERE id NOT IN (SELECT run FROM cases)");
  transaction.commit();
}

bool import_run(RunHistory& history, const fs::path& run_dir) {
  return import_run(history, read_run(run_dir), run_dir);
}

bool store_merged_run_in_history(RunHistory& history, const RunResult& run, const fs::path& run_dir,
                                 const std::vector<std::string>& replaces) {
  bool added = false, first = true;
  for (MergedRunLeg& leg : split_into_legs(run)) {
    if (!leg.has_any_shard_results) continue;
    if (!leg.name.empty()) leg.run.id += "-" + leg.name;
    // The first call of history.add() also deletes the runs in `replaces`, so that the deletion and the first
    // insertion share one transaction.
    const bool is_new =
        history.add(leg.run, run_dir, std::exchange(first, false) ? replaces : std::vector<std::string>{});
    added = added || is_new;
  }
  return added;
}

bool import_run(RunHistory& history, RunResult run, const fs::path& run_dir) {
  add_missing_incidents(run, read_events(run_dir));
  if (!parts_of_merged_run(run).empty()) return store_merged_run_in_history(history, run, run_dir);
  // Replace the stored copy of this run if it is outdated. The run may have been resumed since it was stored,
  // or an older o2lab version may have stored it as finished although it was not.
  std::vector<std::string> outdated;
  for (const StoredRun& stored : history.stored_runs())
    if (stored.id == run.id &&
        (stored.finished != run.unfinished.empty() || stored.skipped > count_results(run.cases).skipped ||
         (!stored.finished && stored.ended_ns - stored.started_ns < run.duration.count())))
      outdated.push_back(run.id);
  return history.add(run, run_dir, outdated);
}

}  // namespace o2lab
