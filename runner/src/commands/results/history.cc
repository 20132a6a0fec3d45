// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab history: prints the stored results and failure rates of cases, and imports run directories into the
// history database.
#include "history/history.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/valid_text.h"
#include "cli/cases_option.h"
#include "cli/command.h"
#include "history/stored_runs.h"
#include "report/formats/json.h"
#include "report/text/text.h"
#include "stats/failure_rate.h"
#include "stats/stored_case.h"

namespace o2lab {

namespace {

struct HistoryOptions {
  std::vector<std::string> patterns;
  std::vector<std::string> runs;  ///< run directories to import
  fs::path results = default_run_options().results_dir;
  bool json = false;
};

using nlohmann::ordered_json;

FailureRate stored_failure_rate(const std::vector<const StoredCase*>& results) {
  FailureRate out;
  for (const StoredCase* one : results) {
    if (!one->has_verdict()) continue;
    ++out.ran;
    if (one->failed()) ++out.failed;
  }
  return out;
}

struct IntervalHistory {
  std::vector<double> seconds;
  const Interval* last = nullptr;
  int64_t violations = 0;  ///< measurements that were out of bounds or missing
};

std::map<std::string, IntervalHistory> interval_history_by_name(
    const std::vector<const StoredCase*>& results) {
  std::map<std::string, IntervalHistory> out;
  for (const StoredCase* one : results)
    for (const Interval& i : one->intervals) {
      IntervalHistory& m = out[i.name];
      m.last = &i;
      if (i.measured) m.seconds.push_back(to_seconds(*i.measured));
      if (!i.ok) ++m.violations;
    }
  return out;
}

ordered_json json_of(const CaseKey& key, const std::vector<const StoredCase*>& results) {
  const FailureRate rate = stored_failure_rate(results);
  const Range range = wilson_score_interval(rate.failed, rate.ran);
  ordered_json out{
      {"name", key.name},
      {"flavour", key.flavour},
      {"topology", key.topology},
      {"ran", rate.ran},
      {"failed", rate.failed},
      {"failure_rate", rate.ran == 0 ? ordered_json() : ordered_json(double(rate.failed) / double(rate.ran))},
      {"failure_rate_95", {range.low, range.high}},
      {"runs", ordered_json::array()},
      {"intervals", ordered_json::array()}};
  for (const StoredCase* one : results)
    out["runs"].push_back({{"run", one->run_id},
                           {"started", one->run_start_time},
                           {"kernel", one->kernel},
                           {"kernel_hash", one->kernel_hash},
                           {"verdict", one->verdict},
                           {"reason", one->reason},
                           {"seconds", to_seconds(one->duration)}});
  for (const auto& [interval, m] : interval_history_by_name(results))
    out["intervals"].push_back(
        {{"name", interval},
         {"seconds", m.seconds},
         {"median", m.seconds.empty() ? ordered_json() : ordered_json(median(m.seconds))},
         {"out_of_bounds", m.violations}});
  return out;
}

void print_case_history(const CaseKey& key, const std::vector<const StoredCase*>& results) {
  constexpr size_t kMaxShown = 40;
  fmt::print("{}: {}\n", label_of(key), text_of(stored_failure_rate(results)));
  if (results.size() > kMaxShown)
    fmt::print("  {} older results are shown only with --json\n", results.size() - kMaxShown);
  for (size_t i = results.size() - std::min(results.size(), kMaxShown); i < results.size(); ++i)
    fmt::print("  {}  {:<5} {:>8}  {}  {}{}\n", results[i]->run_start_time.substr(0, 16), results[i]->verdict,
               human(results[i]->duration), results[i]->run_id, results[i]->kernel,
               results[i]->failed() || results[i]->verdict == "skip" ? "  " + results[i]->reason : "");
  const auto intervals = interval_history_by_name(results);
  if (!intervals.empty()) fmt::print("intervals\n");
  for (const auto& [interval, m] : intervals) {
    if (m.seconds.empty()) {
      fmt::print("  {}: never seen\n", interval);
      continue;
    }
    fmt::print(
        "  {}: median {:.2f} s, quartiles {:.2f} to {:.2f} s, range {:.2f} to {:.2f} s in {} measurements; allowed duration: {}{}\n",
        interval, median(m.seconds), quantile(m.seconds, 0.25), quantile(m.seconds, 0.75),
        quantile(m.seconds, 0), quantile(m.seconds, 1), m.seconds.size(), interval_bounds_text(*m.last),
        m.violations > 0 ? fmt::format("; {} out of bounds", m.violations) : "");
  }
}

}  // namespace

static int run_history(const HistoryOptions& options) {
  RunHistory history = open_history(options.results);
  if (!options.runs.empty()) {
    int added = 0;
    for (const std::string& dir : options.runs) {
      std::string reason = not_comparable_reason(dir);
      if (reason.empty() && is_shard_or_already_merged(dir))
        reason = "it is part of a merged run, which is stored instead (o2lab merge)";
      bool is_new = false;
      try {
        is_new = reason.empty() && import_run(history, dir);
      } catch (const Error& error) {
        // A pattern such as results/* also matches directories that are not runs.
        if (options.runs.size() == 1 || error.kind() != ErrorKind::input) throw;
        reason = error.what();
      }
      added += is_new ? 1 : 0;
      if (options.json) continue;
      if (!reason.empty())
        fmt::print("{}: left out: {}\n", dir, reason);
      else
        fmt::print("{}: {}\n", dir, is_new ? "added" : "was there already");
    }
    if (options.patterns.empty()) {
      if (options.json) fmt::print("{}\n", json_text(ordered_json{{"added", added}}));
      return 0;
    }
  }
  std::vector<StoredCase> stored;
  for (const std::string& pattern :
       options.patterns.empty() ? std::vector<std::string>{"*"} : options.patterns)
    for (StoredCase& one : history.cases(pattern)) stored.push_back(std::move(one));
  std::map<CaseKey, std::vector<const StoredCase*>> by_key;
  for (const StoredCase& one : stored) by_key[key_of(one)].push_back(&one);
  if (options.json) {
    ordered_json out = ordered_json::array();
    for (const auto& [key, all] : by_key) out.push_back(json_of(key, all));
    fmt::print("{}\n", json_text(out, 2));
    return by_key.empty() ? 4 : 0;
  }
  if (by_key.empty()) {
    fmt::print(
        stderr,
        "o2lab: the history has no results for a case with this name: `{} history --import results/*` imports runs that are not in the history yet\n",
        invoked_program_name());
    return 4;
  }
  const bool one_case = by_key.begin()->first.name == by_key.rbegin()->first.name;
  for (const auto& [key, all] : by_key) {
    if (one_case)
      print_case_history(key, all);
    else
      fmt::print("{:<60} {}\n", label_of(key), text_of(stored_failure_rate(all)));
  }
  return 0;
}

int history_command(Args& args) {
  HistoryOptions options;
  args.add("CASE", options.patterns,
           "Case names, with the wildcards * and ?; default: print a one-line summary of every case");
  add_cases_option(args, options.patterns);
  args.add(
          "--import", options.runs,
          "Import these run directories first; new runs are stored automatically, and no run is stored twice")
      .value_count(1, -1)
      .shows_type("RUN");
  add_history_dir_option(args, options.results);
  args.add_flag("--json", options.json, "Print JSON");
  if (!args.parse()) return 0;
  return run_history(options);
}

}  // namespace o2lab
