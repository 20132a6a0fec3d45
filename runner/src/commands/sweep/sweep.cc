// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab sweep: parses the options, selects the scenarios, and builds what they need.
#include <algorithm>

#include "base/files/installed.h"
#include "base/text/strings.h"
#include "bugs/kernel_bugs.h"
#include "cli/builds/prepare_run.h"
#include "cli/builds/sweep_scenarios.h"
#include "cli/cases/selection.h"
#include "cli/command.h"
#include "cli/duration_option.h"
#include "cli/known_bugs_option.h"
#include "run/admission.h"
#include "run/run_trials.h"
#include "sweep/scenarios.h"
#include "sweep/sweep_strategy.h"
#include "worker/lab_control.h"
#include "worker/lab_record.h"

namespace o2lab {

namespace {

struct SweepArguments {
  RunOptions run = default_run_options();
  SweepState state;
  WorkerPool::Limits limits{.workers = 0, .quiet = true};
  std::vector<std::string> disturbances;
  bool only_lists = false, continues = false;
};

/// Returns the pattern or the absolute path that a SCENARIO argument stands for.
std::string resolved_scenario(const std::string& argument) {
  if (std::error_code ignored; fs::is_regular_file(argument, ignored))
    return fs::absolute(argument).lexically_normal();
  return contains(argument, ".") ? argument : fmt::format("{}.{}", kScenarioSuite, argument);
}

/// A sweep with parks takes days, so only one with a time limit has all disturbances by default.
std::set<Disturbance> chosen_disturbances(const SweepArguments& arguments) {
  const SweepSettings& settings = arguments.state.settings;
  for (const std::string& function : settings.functions)
    if (!is_kernel_name(function))
      fail(ErrorKind::input, "--functions {}: name functions of the kernel, such as dlm_purge_lockres",
           function);
  std::vector<std::string> names = arguments.disturbances;
  if (names.empty())
    names = {arguments.limits.budget_end ? "all" : settings.functions.empty() ? "kill" : "park"};
  std::set<Disturbance> out;
  for (const std::string& name : names) {
    if (name != "all" &&
        std::ranges::none_of(kDisturbances, [&](Disturbance one) { return name == name_of(one); }))
      fail(ErrorKind::input, "--disturb {}: use kill, reset, hold, park or all", name);
    for (const Disturbance one : kDisturbances)
      if (name == "all" || name == name_of(one)) out.insert(one);
  }
  return out;
}

int run_sweep(SweepArguments& arguments, const CaseChoice& choice, const StopFd& stop) {
  RunOptions& run = arguments.run;
  const SweepSettings& settings = arguments.state.settings;
  SweepStrategy::Options options{.scenarios = prepare_sweep_scenarios(run, choice, settings, stop),
                                 .only_lists = arguments.only_lists};
  if (options.scenarios.empty()) return 4;
  options.kernel = load_kernel(run.repository, effective_flavour(options.scenarios.front(), run.flavour));
  run.known_bugs.is_strict = settings.is_strict;
  options.known.excuse_known_bugs([&run](const std::string& flavour) {
    return bugs_of_kernel(load_kernel(run.repository, flavour), run.repository, run.known_bugs);
  });
  if (arguments.continues)
    options.position.emplace(
        run.results_dir / fmt::format("sweep-position{}.json", settings.shard_count > 1
                                                                   ? fmt::format("-{}", settings.shard_index)
                                                                   : ""));
  run.max_bundles = 0;  // a bug folder reproduces a finding
  arguments.limits.workers = fixed_worker_count(arguments.limits.workers, run, cases_selected_by(choice));
  SweepStrategy strategy(run, arguments.state, std::move(options));
  return run_trials(strategy, run, arguments.limits, stop);
}

void add_sweep_options(Args& args, SweepArguments& arguments) {
  SweepSettings& settings = arguments.state.settings;
  args.add(
      "SCENARIO", settings.scenarios,
      "A built-in scenario such as Recovery or BusyUnmount, also with the suffix User, Dlm, Gfs2, Watch or Pacemaker (`o2lab list 'Scenario.*'`); a pattern; or a script or case with a marked section. Default: all built-in scenarios but those of the last two");
  args.add(
          "--disturb", arguments.disturbances,
          "What happens at a point: kill, reset, hold, park or all. Default: all with --budget, or else kill")
      .repeatable()
      .comma_separated()
      .shows_type("KIND");
  args.add(
          "--functions", settings.functions,
          "Park tasks only in these kernel functions, but at any call, and omit the scenarios that reach none")
      .repeatable()
      .comma_separated()
      .shows_type("NAME");
  args.add("--points", settings.point_patterns, "Run only the points whose names match: 'FINALIZE*'")
      .repeatable()
      .comma_separated()
      .shows_type("NAME");
  args.add_flag(
      "--all", settings.is_exhaustive,
      "Prune less: keep the first message of every kind between each pair of nodes, and the last one");
  args.add(
          "--recovery-master", settings.recovery_master,
          "On o2cb, the node that recovers the victim: the receiver of the lost message, all in competition, or each choice in turn")
      .one_of({"receiver", "all", "each"})
      .shows_default();
  args.add_flag("--list", arguments.only_lists,
                "Record the scenarios and print their points. --resume then runs them");
  args.add_callback<std::string>(
          "--budget",
          [&arguments](const std::string& text) {
            if (const std::optional<Duration> budget = parse_budget(text))
              arguments.limits.budget_end = HostClock::now() + *budget;
          },
          "Stop after this much real time, such as 1h30m. The most promising points run first")
      .shows_type("TIME");
  args.add_flag(
      "--continue", arguments.continues,
      "Start with the points that earlier sweeps with --continue and the same --results have run longest ago, on any kernel");
  add_jobs_option(args, arguments.limits.workers, "Run N points in parallel");
  add_kernel_option(args, arguments.run.flavour);
  args.add("--topology", arguments.run.topology, "Name or path of a topology. Default: as in `o2lab run`");
  args.add("--seed", arguments.run.seed, "Seed of the first trial. Default: derived from the clock");
  add_known_bugs_option(args, arguments.run.known_bugs);
}

}  // namespace

int sweep_command(Args& args) {
  SweepArguments arguments;
  RunOptions& run = arguments.run;
  SweepSettings& settings = arguments.state.settings;
  fs::path resume_dir;
  std::string lab;
  add_sweep_options(args, arguments);
  const Args::Option resume =
      args.add("--resume", resume_dir,
               "Run the remaining points of the sweep in this directory, in a new run directory")
          .shows_type("DIR");
  for (const char* other : {"SCENARIO", "--disturb", "--functions", "--points", "--all", "--recovery-master",
                            "--kernel", "--topology"})
    resume.excludes(args.declared_option(other));
  add_host_options(args, run);
  args.add("--lab", lab, "Send the arguments to this lab, for lab/steps.bash").group("");
  args.set_help_footer(
      R"(Records the messages, disk writes and unlocks of each scenario, and repeats the scenario with a disturbance
at each of them: a node dies, the connection is reset, the message is held, or the task is parked.
Failures are merged by cause, repeated, and written to findings/NAME/ in the run directory.
GTEST_TOTAL_SHARDS and GTEST_SHARD_INDEX give each host other points.
Exit: 0 no failures but those of known bugs, 1 a new finding, 3 host error, 4 no point was reached,
or a known bug has failed all three recordings of a scenario.
  o2lab sweep --budget 30m
  o2lab sweep Recovery --kernel debian --points 'FINALIZE*'
  o2lab sweep 'Busy*User' --functions dlm_purge_lockres
  o2lab run results/latest/findings/NAME/steps.sh)");
  if (!args.parse()) return 0;
  if (!lab.empty()) {
    for (const std::string& line :
         send_lab_request(find_lab(lab, repository_root()).runtime_dir(), {{"sweep", settings.scenarios}}))
      fmt::print("{}\n", line);
    return 0;
  }
  if (resume.was_given()) {
    arguments.state = SweepState::load(resume_dir);
    run.flavour = settings.kernel;
    run.topology = settings.topology;
  }
  normalize_run_options(run, args.command_line());
  run.warnings = warn_of_unused_variables({run.flavour});
  if (!resume.was_given()) {
    if (settings.scenarios.empty()) settings.scenarios = {"*"};
    for (std::string& scenario : settings.scenarios) scenario = resolved_scenario(scenario);
    settings.disturbances = chosen_disturbances(arguments);
    settings.kernel = run.flavour;
    settings.topology = run.topology.ends_with(".toml") ? fs::absolute(run.topology).native() : run.topology;
    settings.shard_index = args.command_line().shard.index;
    settings.shard_count = args.command_line().shard.total;
  }
  settings.is_strict = settings.is_strict || run.known_bugs.is_strict;
  CaseChoice choice;
  choice.patterns = settings.scenarios;
  choice.selection = "nightly";
  load_and_select_cases(choice, run);
  reject_unknown_patterns(choice.patterns);
  if (!resume.was_given() && !args.declared_option("--topology").was_given())
    settings.topology = run.topology = default_topology(choice, run);
  return run_supervised([&](const StopFd& stop) { return run_sweep(arguments, choice, stop); });
}

}  // namespace o2lab
