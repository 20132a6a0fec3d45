// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab compare: compares the verdicts and measured durations of two runs or two sets of runs.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "base/text/valid_text.h"
#include "cli/bug_rates.h"
#include "cli/command.h"
#include "history/history.h"
#include "history/stored_runs.h"
#include "report/events/run_events.h"
#include "report/formats/json.h"
#include "stats/comparison.h"

namespace o2lab {

namespace {

struct CompareOptions {
  std::vector<std::string> runs;
  std::vector<std::string> patterns;  ///< patterns for case names
  fs::path results = default_run_options().results_dir;
  bool json = false;
};

using nlohmann::ordered_json;

std::vector<CaseResultSample> load_samples_from_history(RunHistory& history, const std::string& pattern,
                                                        const std::string& cases,
                                                        std::vector<std::string>& ids) {
  ids = matching_run_ids(history, pattern);
  std::vector<CaseResultSample> out;
  for (const StoredCase& one : history.cases(cases, pattern)) {
    CaseResultSample sample{one.name,    one.verdict,  {{kWholeCaseIntervalName, to_seconds(one.duration)}},
                            one.flavour, one.topology, one};
    for (const Interval& i : one.intervals)
      if (i.measured) sample.interval_seconds.emplace_back(i.name, to_seconds(*i.measured));
    out.push_back(std::move(sample));
  }
  return out;
}

ordered_json json_of(const std::vector<ComparedVerdict>& verdicts) {
  ordered_json out = ordered_json::array();
  for (const ComparedVerdict& v : verdicts)
    out.push_back({{"case", v.case_name},
                   {"on", v.kernel_and_topology},
                   {"a", {{"ran", v.a_ran}, {"failed", v.a_failed}}},
                   {"b", {{"ran", v.b_ran}, {"failed", v.b_failed}}},
                   {"p", v.p_value},
                   {"new_finding", v.new_finding}});
  return out;
}

ordered_json json_of(const RunSetComparison& comparison, const std::vector<std::string>& run_ids_a,
                     const std::vector<std::string>& run_ids_b) {
  ordered_json intervals = ordered_json::array();
  for (const ComparedInterval& i : comparison.intervals) {
    ordered_json one{{"case", i.case_name},
                     {"on", i.kernel_and_topology},
                     {"interval", i.name},
                     {"a", {{"n", i.seconds_in_a.size()}, {"median", median(i.seconds_in_a)}}},
                     {"b", {{"n", i.seconds_in_b.size()}, {"median", median(i.seconds_in_b)}}},
                     {"shift", i.shift.median},
                     {"ci95", ordered_json()},
                     {"differs", i.shift.is_significant()},
                     {"p", i.p_value},
                     {"holds", i.is_significant},
                     {"text", i.text()}};
    if (i.shift.has_interval)
      one["ci95"] = {i.shift.confidence_interval.low, i.shift.confidence_interval.high};
    intervals.push_back(std::move(one));
  }
  ordered_json overall = ordered_json::array();
  for (const OverallDurationChange& o : comparison.overall)
    overall.push_back({{"name", o.name},
                       {"pairs", o.compared_case_count},
                       {"ratio", std::exp(o.shift.median)},
                       {"differs", o.shift.is_significant()},
                       {"text", o.text()}});
  return {{"a", run_ids_a},
          {"b", run_ids_b},
          {"in_both", comparison.common_case_count},
          {"new_failures", json_of(comparison.new_failures)},
          {"mended", json_of(comparison.fixed)},
          {"only_a", comparison.cases_only_in_a},
          {"only_b", comparison.cases_only_in_b},
          {"overall", std::move(overall)},
          {"looked_at", comparison.compared},
          {"differ", comparison.significant_uncorrected},
          {"hold", comparison.significant_corrected},
          {"intervals", std::move(intervals)}};
}

void print_verdicts(const char* title, const std::vector<ComparedVerdict>& verdicts) {
  if (!verdicts.empty()) fmt::print("{}\n", title);
  for (const ComparedVerdict& v : verdicts)
    fmt::print("  {}: {} of {} failed before, {} of {} now, p = {:.2g} (Fisher)\n{}", v.label(), v.a_failed,
               v.a_ran, v.b_failed, v.b_ran, v.p_value,
               v.new_finding.empty() ? "" : "    " + v.new_finding + "\n");
}

void print(const RunSetComparison& comparison, size_t run_count_a, size_t run_count_b) {
  fmt::print("{} and {} runs, {} cases in both", run_count_a, run_count_b, comparison.common_case_count);
  if (!comparison.cases_only_in_a.empty() || !comparison.cases_only_in_b.empty())
    fmt::print(", {} cases only in the first set of runs, {} only in the second",
               comparison.cases_only_in_a.size(), comparison.cases_only_in_b.size());
  fmt::print("\n");
  for (const OverallDurationChange& o : comparison.overall) fmt::print("{}: {}\n", o.name, o.text());
  print_verdicts("new failures", comparison.new_failures);
  print_verdicts("fixed", comparison.fixed);
  if (const std::string text = comparison.multiple_testing_text(); !text.empty()) fmt::print("{}\n", text);
  enum class Significance { after_correction, before_correction, none };
  const auto significance_of = [](const ComparedInterval& i) {
    return i.is_significant           ? Significance::after_correction
           : i.shift.is_significant() ? Significance::before_correction
                                      : Significance::none;
  };
  size_t same = 0, unknown = 0;
  for (const Significance group :
       {Significance::after_correction, Significance::before_correction, Significance::none}) {
    std::string test;
    for (const ComparedInterval& i : comparison.intervals) {
      if (significance_of(i) != group) continue;
      if (group == Significance::none && comparison.common_case_count > 5) {
        ++(i.shift.has_interval ? same : unknown);
        continue;
      }
      if (test != i.label()) fmt::print("{}\n", i.label());
      test = i.label();
      fmt::print("  {}: {}{}\n", i.name, i.text(),
                 group == Significance::before_correction
                     ? fmt::format("; p = {:.2g}, may be chance", i.p_value)
                     : "");
    }
  }
  if (same + unknown > 0)
    fmt::print(
        "not listed: {} measured intervals without a significant change of duration, and {} with too few measurements to compare\n",
        same, unknown);
}

}  // namespace

static int run_compare(const CompareOptions& options) {
  RunHistory a_history = open_history_for_run(options.runs.at(0), options.results);
  RunHistory b_history = open_history_for_run(options.runs.at(1), options.results);
  const std::string cases = options.patterns.empty() ? "*" : options.patterns.front();
  std::vector<std::string> a_ids, b_ids;
  const std::vector<CaseResultSample> a = load_samples_from_history(
      a_history, run_id_pattern_from_argument(a_history, options.runs.at(0)), cases, a_ids);
  const std::vector<CaseResultSample> b = load_samples_from_history(
      b_history, run_id_pattern_from_argument(b_history, options.runs.at(1)), cases, b_ids);
  const RunSetComparison c = compare(a, b, recorded_bug_rate);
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
  if (c.common_case_count == 0) return 4;
  if (!c.new_failures.empty()) return 1;
  return unfinished.size() == b_ids.size() ? 4 : 0;
}

int compare_command(Args& args) {
  CompareOptions options;
  args.add(
          "RUNS", options.runs,
          "The two sets of runs to compare, baseline first; each is a run directory, the ID of a stored run or an ID pattern")
      .required()
      .value_count(2, 2);
  args.add("--cases", options.patterns,
           "Compare only cases with this name; the wildcards * and ? are allowed")
      .shows_type("PATTERN")
      .value_count(1, 1);
  add_history_dir_option(args, options.results);
  args.add_flag("--json", options.json, "Print JSON");
  args.set_help_footer(
      R"(Exit: 0 no new failure; 1 the second side has a new finding, by the rule of `o2lab morning`; 4 the sides have
no case in common, or there is no new failure but the second side did not finish.
A change of a duration is shown with its 95 % Hodges-Lehmann confidence interval. That needs 4 measurements
on each side, which `o2lab run --repeat 4 CASE` provides.

  o2lab compare results/20261122T155003Z-3f9a results/latest
  o2lab compare '20261121T*' '20261122T*' --cases 'Fencing.*')");
  if (!args.parse()) return 0;
  return run_compare(options);
}

}  // namespace o2lab
