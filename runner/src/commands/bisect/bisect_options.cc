// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab bisect: the command line.
#include <fmt/format.h>

#include <algorithm>

#include "bugs/bug.h"
#include "commands/bisect/bisect.h"
#include "commands/bisect/bisect_step_strategy.h"

namespace o2lab {

namespace {

std::string wrong_in_pattern(const std::string& text) {
  if (text.empty()) return "is empty";
  const std::string wrong = pattern_error(text);
  return wrong.empty() ? wrong : text + " " + wrong;
}

}  // namespace

static void add_bisect_options(Args& args, BisectOptions& options) {
  args.add("CASE", options.patterns, "The case that fails").takes(1, 1);
  args.add(
      "--series", options.series,
      "Series file, folder that holds one, mbox, or folder of *.patch files, each a step; default: SERIES, else kernel-config/patches/series");
  args.add("--find", options.find, "What is sought: the defect, or the fix of one")
      .one_of({"defect", "fix"})
      .shows_default();
  args.add(
      "--good", options.good,
      "End where the case passes: a part (its end), a patch (or how its name begins), a number of patches, or none; default: none, of a fix the whole series");
  args.add("--bad", options.bad, "End where it fails, alike; default: the whole series, of a fix none");
  args.add(
          "--verdict", options.symptom.verdict,
          "How the failure shows: a line of what the verdict of the case says, as in bug.toml; default: as the end that should fail has it")
      .checked_by(wrong_in_pattern, "REGEX");
  args.add("--console", options.symptom.console, "The same on the console of any node")
      .checked_by(wrong_in_pattern, "REGEX");
  args.flag("--parts", options.parts_only, "Only the ends of parts are steps");
  args.add("--confidence", options.confidence, "That the answer is right")
      .from(0.5, 0.999999)
      .shows_default();
  args.add("--background", options.background, "Failure rate of the case where what is sought is not at work")
      .from(0.0, 0.9)
      .shows_default();
  args.add("--give-up", options.give_up,
           "After so many passes and no failure of the end that should fail, it is not reproduced")
      .from(1, 1000000)
      .shows_default();
  args.add(
          "--resume", options.resume,
          "Go on with the bisection of this run directory, in a new one; the source of the case must be as it was")
      .existing_folder();
  args.add("--seed", options.run.seed, "Seed of everything random; each trial takes the next one");
  const Args::Option step = args.flag(
      "--step", options.step,
      "Judge the kernel tree in the current directory, as `git bisect run` asks: build it, run the case until it fails as --verdict or --console says, or has passed often enough");
  args.add("--rate", options.rate, "With --step: failure rate at the bad end, which says how often is enough")
      .needs(step)
      .from(0.001, 1.0)
      .shows_default();
  args.footer(
      "Each trial counts by Bayes' rule: a failure says that the patch sought is at or before the step that was\n"
      "tried (one failure is enough, without --background), a pass that it is more likely after it, by as much as\n"
      "the failure rate measured so far allows. The end that should fail is tried until it has failed three times;\n"
      "from then on each trial goes where it tells the most for its cost. The bisection ends when one place is as\n"
      "sure as --confidence says, however low the failure rate: about 110 trials of 30 patches at a rate of 20 %.\n"
      "Only the failure sought counts: by --verdict or --console, else the one that the end that should fail has three\n"
      "times first. Another failure, or one of the lab, is neither good nor bad. A step that has no other, or does not\n"
      "build, or lacks the part that the case is for, cannot tell: it is gone round, and the answer then names\n"
      "the patches that it could not tell apart.\n"
      "Trials of one step share nodes; the modules are loaded anew for each.\n"
      "\n"
      "The run directory holds bisect.log, a line a trial, and bisect.json, from which --resume goes on.\n"
      "Exit: 0 found, 1 not (it never failed, or did everywhere), 125 the end that should fail cannot be tried.\n"
      "With --step: 0 good, 1 bad, 125 does not build, or only fails otherwise, above 127 the bisection must stop.\n"
      "\n"
      "  o2lab bisect Membership.RejoinUnderTheSameNumber\n"
      "  o2lab bisect Locking.QuorumLockIsSafeAgainstTheIdleTimer --find fix --kernel debug\n"
      "  o2lab bisect Disk.HeartbeatWritesFail --series ~/patches --good 0003 --confidence 0.999\n"
      "  git bisect run o2lab bisect --step Disk.HeartbeatWritesFail --rate 0.3 --verdict 'waited .* for the end of node2'");
}

int bisect_command(Args& args) {
  BisectOptions options;
  add_run_options(args, options.run);
  add_stack_options(args, options.stacks, options.file_systems);
  add_bisect_options(args, options);
  if (!args.parse()) return 0;
  choose_cases(options, options.run);
  const bool has_topology = !options.run.topology.empty();
  settle(options.run, args.line());
  if (!has_topology) options.run.topology = default_topology(options, options.run);
  return supervised(
      [&](const StopFd& stop) { return (options.step ? run_bisect_step : run_bisect)(options, stop); });
}

int bisect_error_exit_code(const std::vector<std::string>& args, int code) {
  // `git bisect run` would take the usual codes 2 and 3 as a verdict on the commit. The arguments are
  // searched directly, because the error may be that they cannot be parsed.
  const auto options_end = std::ranges::find(args, "--");
  return std::find(args.begin(), options_end, "--step") != options_end ? kGitBisectAbort + code : code;
}

}  // namespace o2lab
