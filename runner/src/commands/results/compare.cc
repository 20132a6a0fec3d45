// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab compare: compares the verdicts and measured durations of two runs or two sets of runs.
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
  std::vector<std::string> patterns;  ///< patterns for case names
  fs::path results = default_run_options().results;
  bool json = false;
};

using nlohmann::ordered_json;

std::vector<Sample> samples_of(RunHistory& history, const std::string& pattern, const std::string& cases,
                               std::vector<std::string>& ids) {
  ids = matching_run_ids(history, pattern);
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
  for (const OverallChange& o : c.overall)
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
  for (const OverallChange& o : c.overall) fmt::print("{}: {}\n", o.name, o.text());
  print_verdicts("new failures", c.new_failures);
  print_verdicts("fixed", c.mended);
  if (const std::string text = c.together(); !text.empty()) fmt::print("{}\n", text);
  enum class Significance { after_correction, before_correction, none };
  const auto significance_of = [](const ComparedInterval& i) {
    return i.holds             ? Significance::after_correction
           : i.shift.differs() ? Significance::before_correction
                               : Significance::none;
  };
  size_t same = 0, unknown = 0;
  for (const Significance group :
       {Significance::after_correction, Significance::before_correction, Significance::none}) {
    std::string test;
    for (const ComparedInterval& i : c.intervals) {
      if (significance_of(i) != group) continue;
      if (group == Significance::none && c.in_both > 5) {
        ++(i.shift.known ? same : unknown);
        continue;
      }
      if (test != i.label()) fmt::print("{}\n", i.label());
      test = i.label();
      fmt::print(
          "  {}: {}{}\n", i.name, i.text(),
          group == Significance::before_correction ? fmt::format("; p = {:.2g}, may be chance", i.p) : "");
    }
  }
  if (same + unknown > 0)
    fmt::print("no difference shown in {} further intervals, too few measurements for a comparison in {}\n",
               same, unknown);
}

}  // namespace

static int run_compare(const CompareOptions& options) {
  RunHistory a_history = open_history_for_run(options.runs.at(0), options.results);
  RunHistory b_history = open_history_for_run(options.runs.at(1), options.results);
  const std::string cases = options.patterns.empty() ? "*" : options.patterns.front();
  std::vector<std::string> a_ids, b_ids;
  const std::vector<Sample> a =
      samples_of(a_history, resolve_run_argument(a_history, options.runs.at(0)), cases, a_ids);
  const std::vector<Sample> b =
      samples_of(b_history, resolve_run_argument(b_history, options.runs.at(1)), cases, b_ids);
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
  args.add("RUNS", options.runs,
           "The two sides; each is a run directory, the ID of a stored run or an ID pattern")
      .required()
      .takes(2, 2);
  args.add("--case", options.patterns, "Compare only cases with this name; the wildcards * and ? are allowed")
      .takes(1, 1);
  add_history_option(args, options.results);
  args.flag("--json", options.json, "Print JSON");
  args.footer(
      R"(Exit: 0 no new failure; 1 a case that never failed on the first side fails on the second; 4 the sides have
no case in common, or there is no new failure but the second side did not finish.
A change of a duration is shown with its 95 % Hodges-Lehmann confidence interval. That needs 4 measurements
on each side, which `o2lab run --repeat 4 CASE` provides.

  o2lab compare results/20261122T155003Z-3f9a results/latest
  o2lab compare '20261121T*' '20261122T*' --case 'Fencing.*')");
  if (!args.parse()) return 0;
  return run_compare(options);
}

}  // namespace o2lab
