// SPDX-License-Identifier: GPL-2.0-or-later
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "base/valid_text.h"
#include "cli/command.h"
#include "report/history.h"
#include "report/json.h"
#include "report/run_events.h"
#include "report/stored_runs.h"
#include "stats/comparison.h"

namespace o2lab {

namespace {

struct CompareOptions {
  std::vector<std::string> runs;
  std::vector<std::string> patterns;  ///< of cases
  fs::path results = default_run_options().results;
  bool json = false;
};

using nlohmann::ordered_json;

std::vector<Sample> samples_of(RunHistory& history, const std::string& pattern, const std::string& cases,
                               std::vector<std::string>& ids) {
  ids = known_runs(history, pattern);
  std::vector<Sample> out;
  for (const StoredCase& one : history.cases(cases, pattern)) {
    Sample sample{one.name, one.verdict, {{kWholeCase, to_seconds(one.duration)}}, one.flavour, one.topology};
    for (const Interval& i : one.intervals)
      if (i.measured) sample.seconds.emplace_back(i.name, to_seconds(*i.measured));
    out.push_back(std::move(sample));
  }
  return out;
}

ordered_json json_of(const std::vector<ComparedVerdict>& all) {
  ordered_json out = ordered_json::array();
  for (const ComparedVerdict& v : all)
    out.push_back({{"case", v.test},
                   {"on", v.on},
                   {"a", {{"ran", v.a_ran}, {"failed", v.a_failed}}},
                   {"b", {{"ran", v.b_ran}, {"failed", v.b_failed}}},
                   {"p", v.p}});
  return out;
}

ordered_json json_of(const Comparison& c, const std::vector<std::string>& a,
                     const std::vector<std::string>& b) {
  ordered_json intervals = ordered_json::array();
  for (const ComparedInterval& i : c.intervals) {
    ordered_json one{{"case", i.test},
                     {"on", i.on},
                     {"interval", i.name},
                     {"a", {{"n", i.a.size()}, {"median", median(i.a)}}},
                     {"b", {{"n", i.b.size()}, {"median", median(i.b)}}},
                     {"shift", i.shift.median},
                     {"ci95", ordered_json()},
                     {"differs", i.shift.differs()},
                     {"p", i.p},
                     {"holds", i.holds},
                     {"text", i.text()}};
    if (i.shift.known) one["ci95"] = {i.shift.interval.low, i.shift.interval.high};
    intervals.push_back(std::move(one));
  }
  ordered_json overall = ordered_json::array();
  for (const Overall& o : c.overall)
    overall.push_back({{"name", o.name},
                       {"pairs", o.pairs},
                       {"ratio", std::exp(o.shift.median)},
                       {"differs", o.shift.differs()},
                       {"text", o.text()}});
  return {{"a", a},
          {"b", b},
          {"in_both", c.in_both},
          {"new_failures", json_of(c.new_failures)},
          {"mended", json_of(c.mended)},
          {"only_a", c.only_a},
          {"only_b", c.only_b},
          {"overall", std::move(overall)},
          {"looked_at", c.looked_at},
          {"differ", c.differ},
          {"hold", c.hold},
          {"intervals", std::move(intervals)}};
}

void print_verdicts(const char* what, const std::vector<ComparedVerdict>& all) {
  if (!all.empty()) fmt::print("{}\n", what);
  for (const ComparedVerdict& v : all)
    fmt::print("  {}: {} of {} failed before, {} of {} now, p = {:.2g} (Fisher)\n", v.label(), v.a_failed,
               v.a_ran, v.b_failed, v.b_ran, v.p);
}

void print(const Comparison& c, size_t a, size_t b) {
  fmt::print("{} and {} runs, {} cases in both", a, b, c.in_both);
  if (!c.only_a.empty() || !c.only_b.empty())
    fmt::print(", {} only in the first, {} only in the second", c.only_a.size(), c.only_b.size());
  fmt::print("\n");
  for (const Overall& o : c.overall) fmt::print("{}: {}\n", o.name, o.text());
  print_verdicts("new failures", c.new_failures);
  print_verdicts("mended", c.mended);
  if (const std::string text = c.together(); !text.empty()) fmt::print("{}\n", text);
  enum class Told { holds, differs, rest };
  const auto told = [](const ComparedInterval& i) {
    return i.holds ? Told::holds : i.shift.differs() ? Told::differs : Told::rest;
  };
  size_t same = 0, unknown = 0;
  for (const Told now : {Told::holds, Told::differs, Told::rest}) {
    std::string test;
    for (const ComparedInterval& i : c.intervals) {
      if (told(i) != now) continue;
      if (now == Told::rest && c.in_both > 5) {
        ++(i.shift.known ? same : unknown);
        continue;
      }
      if (test != i.label()) fmt::print("{}\n", i.label());
      test = i.label();
      fmt::print("  {}: {}{}\n", i.name, i.text(),
                 now == Told::differs ? fmt::format("; p = {:.2g}, may be chance", i.p) : "");
    }
  }
  if (same + unknown > 0)
    fmt::print("no difference shown in {} further intervals, too few measurements to tell in {}\n", same,
               unknown);
}

}  // namespace

static int run_compare(const CompareOptions& options) {
  RunHistory a_history = history_with(options.runs.at(0), options.results);
  RunHistory b_history = history_with(options.runs.at(1), options.results);
  const std::string cases = options.patterns.empty() ? "*" : options.patterns.front();
  std::vector<std::string> a_ids, b_ids;
  const std::vector<Sample> a =
      samples_of(a_history, pattern_of(a_history, options.runs.at(0)), cases, a_ids);
  const std::vector<Sample> b =
      samples_of(b_history, pattern_of(b_history, options.runs.at(1)), cases, b_ids);
  const Comparison c = compare(a, b);
  std::vector<StoredRun> b_runs = b_history.stored_runs();
  std::erase_if(b_runs,
                [&](const StoredRun& run) { return std::ranges::find(b_ids, run.id) == b_ids.end(); });
  const std::vector<std::string> unfinished = unfinished_runs(b_runs);
  if (options.json) {
    ordered_json out = json_of(c, a_ids, b_ids);
    out["b_unfinished"] = unfinished;
    fmt::print("{}\n", json_text(out, 2));
  } else {
    print(c, a_ids.size(), b_ids.size());
    for (const std::string& id : unfinished) fmt::print("run {} did not finish\n", id);
  }
  if (c.in_both == 0) return 4;
  if (!c.new_failures.empty()) return 1;
  return unfinished.size() == b_ids.size() ? 4 : 0;
}

int compare_command(Args& args) {
  CompareOptions options;
  args.add("RUNS", options.runs, "Two of: a run directory, the id of a stored run, a pattern of ids")
      .required()
      .takes(2, 2);
  args.add("--case", options.patterns, "Only cases with such names, * and ? allowed").takes(1, 1);
  add_history_option(args, options.results);
  args.flag("--json", options.json, "Machine-readable");
  args.footer(
      "Exit: 0 no case fails in the second that never failed in the first, 1 one does, 4 no case is in both,\nor there is no new failure but the second did not finish.\n"
      "The interval is that of Hodges and Lehmann at 95 %; it needs 4 measurements on each side, which\n"
      "`o2lab run --repeat 4 CASE` makes.\n"
      "\n"
      "  o2lab compare results/20261122T155003Z-3f9a results/latest\n"
      "  o2lab compare '20261121T*' '20261122T*' --case 'Fencing.*'");
  if (!args.parse()) return 0;
  return run_compare(options);
}

}  // namespace o2lab
