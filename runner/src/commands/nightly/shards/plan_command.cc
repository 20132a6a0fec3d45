// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab plan: assigns the cases of a nightly run to shards and writes plan.json.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "base/error.h"
#include "base/process/signals.h"
#include "base/text/valid_text.h"
#include "caseapi/case_spec.h"
#include "cli/builds/prepare_run.h"
#include "cli/cases/case_names.h"
#include "cli/cases/selection.h"
#include "cli/cases_option.h"
#include "cli/command.h"
#include "cli/plan.h"
#include "cli/with_option.h"
#include "commands/nightly/shards/balance.h"
#include "history/history.h"
#include "kernel/kernel_abilities.h"
#include "kernel/kernel_argument.h"
#include "kernel/kernel_ref.h"
#include "report/formats/json.h"
#include "run/case_times.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

struct PlanOptions : CaseChoice {
  RunOptions run = default_run_options();
  std::vector<std::string> legs;  ///< values of --leg, each of the form KERNEL:SELECTION
  int shards = 1;
  std::string out;   ///< plan file to write (--out); empty: stdout
  std::string plan;  ///< plan file given with --check
};

/// Parses a --leg value such as "patched:all" (kernel and case selection). The list of cases is filled in
/// later.
PlannedConfiguration parse_leg(const std::string& text) {
  const size_t colon = text.find(':');
  PlannedConfiguration out;
  out.kernel = resolve_kernel_argument(text.substr(0, colon)).name();
  out.case_selection = colon == std::string::npos ? "all" : text.substr(colon + 1);
  if (!std::set<std::string>{"all", "lab-test", "standard", "nightly"}.contains(out.case_selection))
    fail(
        ErrorKind::input,
        "--leg {}: no such selection of cases after the colon: use KERNEL:all, KERNEL:lab-test, KERNEL:standard or KERNEL:nightly",
        text);
  out.name = out.kernel + "-" + out.case_selection;
  if (out.case_selection == "nightly") out.topology = "kernel-defaults";
  return out;
}

void add_cases(NightlyPlan& plan, const PlanOptions& options) {
  std::vector<std::pair<RunOptions, std::vector<const RegisteredCase*>>> inputs;
  // Skip a case that an earlier leg runs on the same kernel and topology.
  std::set<std::tuple<std::string, std::string, std::string>> planned;
  for (PlannedConfiguration& leg : plan.configurations) {
    PlanOptions leg_options = options;
    leg_options.selection = leg.case_selection;
    leg_options.run.flavour = leg.kernel;
    if (abilities_of(leg_options.run.repository, leg.kernel).is_instrumented())
      leg_options.omitted_from_lab_test.clear();
    reject_unloadable_scripts(leg_options);
    report_omitted_cases(leg_options, fmt::format("--leg {}:standard", leg.kernel));
    const RecordedTimes known(options.run.repository, RunHistory::default_file(), leg.kernel, leg.topology);
    std::vector<const RegisteredCase*> cases;
    for (const RegisteredCase& one : all_cases()) {
      const std::string& flavour = effective_flavour(one.spec, leg.kernel);
      // A case without nodes behaves the same on every topology.
      const std::string topology = one.spec.nodes == 0 ? "" : leg.topology;
      if (!is_case_selected(leg_options, one) || !planned.emplace(one.full_name(), flavour, topology).second)
        continue;
      cases.push_back(&one);
      leg.cases.push_back({one.full_name(), 0, to_seconds(known.duration_for_planning(one.full_name()))});
    }
    build_for_cases(leg_options.run, cases, StopSignalHandler().stop(), BuildExtent::complete);
    inputs.emplace_back(leg_options.run, std::move(cases));
  }
  // A later leg may have built a kernel that cases of an earlier one use.
  for (size_t i = 0; i < inputs.size(); ++i)
    plan.configurations[i].input_hashes = hash_run_inputs(inputs[i].first, inputs[i].second);
}

void assign_shards(NightlyPlan& plan) {
  std::vector<Duration> durations;
  for (const PlannedConfiguration& leg : plan.configurations)
    for (const PlannedCase& one : leg.cases) durations.push_back(one.duration());
  const std::vector<int> shards = balance_shards(durations, plan.shard_count);
  size_t next = 0;
  for (PlannedConfiguration& leg : plan.configurations)
    for (PlannedCase& one : leg.cases) one.shard_index = shards[next++];
}

int check_plan(const PlanOptions& options) {
  for (const PlannedConfiguration& leg : read_plan(options.plan).configurations)
    if (const std::string error = outdated_configuration_error(leg, options.run); !error.empty()) {
      fmt::print("{}: leg {}: {}\n", options.plan, leg.name, error);
      return 1;
    }
  return 0;
}

}  // namespace

static int run_plan(const PlanOptions& options) {
  if (!options.plan.empty()) return check_plan(options);
  reject_unknown_patterns(options.patterns);
  NightlyPlan plan{new_run_id(), options.run.seed, options.shards, {}};
  for (const std::string& text : options.legs)
    if (PlannedConfiguration leg = parse_leg(text);
        std::none_of(plan.configurations.begin(), plan.configurations.end(),
                     [&](const PlannedConfiguration& one) { return one.name == leg.name; }))
      plan.configurations.push_back(std::move(leg));
  add_cases(plan, options);
  assign_shards(plan);
  std::vector<double> load(static_cast<size_t>(plan.shard_count));
  std::vector<int> cases(load.size());
  for (const PlannedConfiguration& leg : plan.configurations)
    for (const PlannedCase& one : leg.cases) {
      load[static_cast<size_t>(one.shard_index)] += one.expected_seconds;
      ++cases[static_cast<size_t>(one.shard_index)];
    }
  const std::string text = json_text(plan_json(plan), 1) + "\n";
  if (options.out.empty())
    fmt::print("{}", text);
  else
    write_output(options.out, text);
  for (size_t i = 0; i < load.size(); ++i)
    fmt::print(stderr, "shard {}: {} cases, an estimated {:.0f} s\n", i, cases[i], load[i]);
  return std::all_of(cases.begin(), cases.end(), [](int n) { return n == 0; }) ? 4 : 0;
}

int plan_command(Args& args) {
  PlanOptions options;
  args.add("PATTERN", options.patterns,
           "Case names, with the wildcards * and ?; default: all cases that each --leg option selects");
  add_cases_option(args, options.patterns);
  args.add(
          "--leg", options.legs,
          "KERNEL:SELECTION, a kernel flavour and the set of cases to run on it (all, lab-test, standard or nightly); may be repeated; default: patched:all")
      .repeatable();
  args.add("--shards", options.shards, "Number of hosts that share the nightly run")
      .in_range(1, 1000)
      .shows_default();
  args.add("--seed", options.run.seed, "Seed for all runs of the plan; default: derived from the clock");
  args.add("--out", options.out, "File to write; default: standard output").shows_type("FILE");
  args.add(
          "--check", options.plan,
          "Check an existing plan instead of creating one: exit 0 if it is still valid, or 1 if the kernels, the image or the cases have changed, so that its nightly run cannot continue")
      .existing_file();
  args.set_help_footer(
      R"(A plan assigns every case to a shard. All hosts therefore use the same partition, a restarted shard gets
the same cases again, and `o2lab merge --plan` can detect lost cases. The longest cases are assigned first,
each to the shard with the smallest total so far. The duration of a case is the median of its last five
runs on the same kernel and topology in the history, or else its time in cases/times.tsv, or else an estimate
from similar cases.
A leg omits the cases that an earlier leg runs on the same kernel and topology.

  o2lab plan --leg patched:all --leg debug:all --shards 3 --out night.json
  GTEST_TOTAL_SHARDS=3 GTEST_SHARD_INDEX=0 o2lab run --plan night.json --leg patched:all
  o2lab merge --plan night.json shard-*/*/latest

The scripts in lab/nightly/ run these steps on one host or on several.)");
  const KernelAdditions additions = add_with_option(args, {"--check"});
  if (!args.parse()) return 0;
  if (options.legs.empty() && options.plan.empty())
    options.legs = {kernel_of_variable(options.run.flavour) + ":all"};
  for (std::string& leg : options.legs)
    leg.replace(0, leg.find(':'), kernel_argument_with(leg.substr(0, leg.find(':')), additions));
  load_cases();
  options.omitted_from_lab_test = cases_omitted_from_lab_test(options.run.repository);
  expand_suite_names(options.patterns);
  normalize_run_options(options.run, args.command_line());
  return run_plan(options);
}

}  // namespace o2lab
