// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab bisect: the command line.
#include <fmt/format.h>

#include <algorithm>

#include "bugs/bug.h"
#include "cli/cases_option.h"
#include "cli/known_bugs_option.h"
#include "cli/xfstests_options.h"
#include "commands/bisect/bisect.h"
#include "commands/bisect/bisect_step_strategy.h"

namespace o2lab {

namespace {

std::string pattern_option_error(const std::string& text) {
  if (text.empty()) return "is empty";
  const std::string error = pattern_error(text);
  return error.empty() ? error : text + " " + error;
}

}  // namespace

static void add_bisect_options(Args& args, BisectOptions& options) {
  args.add("CASE", options.patterns, "The case that fails").value_count(1, 1);
  add_cases_option(args, options.patterns);
  args.add(
      "--series", options.series,
      "Patches to bisect: a series file, a directory with a series file or with *.patch files, or an mbox; default: SERIES, else kernel-config/patches/series");
  args.add("--find", options.search_target,
           "Search for the patch that introduced the failure (defect) or that fixed it (fix)")
      .one_of({"defect", "fix"})
      .shows_default();
  args.add(
      "--good", options.good_end,
      "The end at which the case passes: a part (its last patch), a patch (or a prefix of its name), a number of patches, or none; default: none, or the whole series with --find fix");
  args.add(
      "--bad", options.bad_end,
      "The end at which the case fails, written like --good; default: the whole series, or none with --find fix");
  args.add(
          "--verdict", options.symptom.finding_regex,
          "Identify the failure by a line of the case's failure messages, as in bug.toml; default: the failure at the bad end")
      .checked_by(pattern_option_error, "REGEX");
  args.add("--console", options.symptom.console_regex,
           "Identify the failure by a line on the console of any node")
      .checked_by(pattern_option_error, "REGEX");
  args.add_flag("--parts", options.only_at_part_ends, "Test only at the ends of parts");
  args.add("--confidence", options.required_confidence, "Required probability that the result is right")
      .in_range(0.5, 0.999999)
      .shows_default();
  args.add("--background", options.background_failure_rate, "Failure rate of the case on a good kernel")
      .in_range(0.0, 0.9)
      .shows_default();
  args.add("--give-up", options.max_passes_at_bad_end,
           "Report \"not reproduced\" if the bad end passes this many times without failing")
      .in_range(1, 1000000)
      .shows_default();
  args.add(
          "--resume", options.resume_dir,
          "Continue the bisection of this run directory in a new directory; the source of the case must be unchanged")
      .existing_directory();
  args.add("--seed", options.run.seed, "Random seed of the first trial; each further trial adds 1");
  const Args::Option step = args.add_flag(
      "--step", options.is_git_bisect_step,
      "Judge the kernel tree in the current directory, for `git bisect run`: build it, then run the case until a failure matches --verdict or --console, or until it has passed often enough");
  args.add("--rate", options.bad_commit_failure_rate,
           "With --step: failure rate at the bad end, which determines how many passes are enough")
      .needs(step)
      .in_range(0.001, 1.0)
      .shows_default();
  add_known_bugs_option(args, options.run.known_bugs);
  options.run.known_bugs.tolerates_lockdep_reports = false;
  args.set_help_footer(
      R"(The search is Bayesian, so it also finds intermittent failures. A failure means that the culprit is at or
before the tested step (without --background, one failure proves it). A pass makes a later culprit more
likely, according to the failure rate measured so far. The bad end runs until it has failed three times.
After that, each trial tests the step that gives the most information for its cost. The search ends when one
patch reaches --confidence. For 30 patches and a failure rate of 20 %, that takes about 110 trials.

Only one failure counts: the one that matches --verdict or --console, or else the first one that occurs three
times at the bad end. Other failures and infrastructure errors are inconclusive. A step is skipped if it has
only such results, does not compile, or lacks the part that the case needs. The result then lists all patches
that could be the culprit. Trials of one step share their nodes; each trial reloads the modules.

The run directory has bisect.log, with one line per trial, and bisect.json, from which --resume continues.
Exit: 0 found, 1 not found (the case never failed, or failed at every step), 125 the bad end cannot be tested.
With --step: 0 good, 1 bad, 125 does not compile or has only other failures, above 127 git must stop.

  o2lab bisect Membership.RejoinUnderTheSameNumber
  o2lab bisect Locking.QuorumLockIsSafeAgainstTheIdleTimer --find fix --kernel debug
  o2lab bisect Disk.HeartbeatWritesFail --series ~/patches --good 0003 --confidence 0.999
  git bisect run o2lab bisect --step Disk.HeartbeatWritesFail --rate 0.3 --verdict 'waited .* for the end of node2')");
}

int bisect_command(Args& args) {
  BisectOptions options;
  add_run_options(args, options.run);
  add_stack_options(args, options.stacks, options.file_systems);
  add_storage_option(args, options.storages);
  add_bisect_options(args, options);
  XfstestsOptions xfstests(args);
  if (!args.parse()) return 0;
  std::vector<SettingValue> settings;
  xfstests.register_cases(options, options.run, settings);
  load_and_select_cases(options, options.run);
  const bool has_topology = !options.run.topology.empty();
  normalize_run_options(options.run, args.command_line());
  if (!has_topology) options.run.topology = default_topology(options, options.run);
  return run_supervised([&](const StopFd& stop) {
    return (options.is_git_bisect_step ? run_bisect_step : run_bisect)(options, stop);
  });
}

int bisect_error_exit_code(const std::vector<std::string>& args, int code) {
  // `git bisect run` would take the usual codes 2 and 3 as a verdict on the commit. The arguments are
  // searched directly, because the error may be that they cannot be parsed.
  const auto options_end = std::ranges::find(args, "--");
  return std::find(args.begin(), options_end, "--step") != options_end ? kGitBisectAbort + code : code;
}

}  // namespace o2lab
