// SPDX-License-Identifier: GPL-2.0-or-later
// The options of `o2lab run`.
#include <charconv>

#include "base/installed.h"
#include "cli/command.h"
#include "cli/plan.h"
#include "cli/run.h"
#include "cli/schedule_file.h"
#include "cli/suite.h"

namespace o2lab {

namespace {

/// Replaces "auto" by 0 and refuses other numbers than 1 to 16.
std::string number_or_auto(std::string& text) {
  if (text == "auto") {
    text = "0";
    return {};
  }
  int number = 0;
  const char* end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
  return *end == '\0' && number >= 1 && number <= 16 ? "" : text + ": neither 1 to 16 nor auto";
}

void add_repeat_options(Args& args, RunArguments& options) {
  constexpr const char* group = "Repetitions";
  args.add("--repeat", options.repeat, "Run the selection N times; with --against each kernel N times")
      .from(1, 1000000)
      .shows_default()
      .group(group);
  const Args::Option until_fail =
      args.flag("--until-fail", options.until_fail,
                "Repeat until a case fails (at most --repeat times, default for ever)")
          .group(group);
  const Args::Option confident =
      args.add(
              "--until-confident", options.until_confident,
              "Repeat until the failure rate of every case is known with this probability (0.95, say): within --within, or on which side of --rate; with --against, whether the two rates differ (at most --repeat times, default for ever)")
          .from(0.5, 0.999999)
          .excludes(until_fail)
          .group(group);
  const Args::Option within =
      args.add(
              "--within", options.within,
              "Half the width of the interval that is narrow enough, or by how much two rates may differ and still count as the same; a share: 0.1 is ten points")
          .needs(confident)
          .from(0.001, 0.5)
          .shows_default()
          .group(group);
  const Args::Option rate =
      args.add(
              "--rate", options.rate,
              "Ask whether the failure rate is below this share (0.05, say) or above. The exit code is the answer: 0 below, 1 above or not known")
          .needs(confident)
          .excludes(within)
          .from(0.0, 1.0)
          .group(group);
  args.add(
          "--against", options.against,
          "Run each case on the --kernel and on this one in turn, in pairs whose order the seed draws, nodes "
          "booted for each trial (a checkpoint would be another one for each kernel). A kernel is a FLAVOUR, "
          "or "
          "FLAVOUR@NAME as `make kernel` has it: its modules with the series up to part NAME, none for the "
          "source "
          "as it is. Exit: 1 when the rates differ, with 95 % confidence or "
          "that "
          "of --until-confident; 0 when that is not shown")
      .excludes(until_fail)
      .excludes(rate)
      .group(group);
  args.add("--expected", options.expected,
           "File of the failures that are expected; default: cases/expected.toml, which tells how")
      .existing_file()
      .group(group);
  args.footer(
      "Failure rates are of trials with a verdict: a skip, or a failure of the lab itself (INFRA), is none. Shown\n"
      "beside them in brackets is Wilson's interval at 95 %; where the outcome ends the run (--until-fail,\n"
      "--until-confident) the wider confidence sequence.\n"
      "\n"
      "--until-confident looks after every trial, which an interval made for a fixed number of trials does not\n"
      "bear. It uses a confidence sequence (a mixture of all rates against each rate), and for two kernels a\n"
      "sequential test over the pairs: the probability that either is ever wrong stays below 1 - P however often\n"
      "it is looked at. The price is about twice the trials of a number fixed beforehand: 116 passes show that a\n"
      "rate is below 5 % with 95 %. Without it, --against goes by Fisher's exact test at the end.\n"
      "\n"
      "  o2lab run Workload.NetworkSplit --repeat 20                          3 of 20 failed, 15 % [5.2-36]\n"
      "  o2lab run Workload.NetworkSplit --until-confident 0.95 --rate 0.05   is it below 5 %?\n"
      "  o2lab run Workload.NetworkSplit --until-confident 0.95 --within 0.1  to ten points either way\n"
      "  o2lab run Workload.NetworkSplit --kernel lab@none --against lab --until-confident 0.99");
}

}  // namespace

/// Fills in what follows from the options that were given.
static void complete(RunArguments& options, Args& args) {
  check_suite(options);
  const bool has_own_cases = options.plan.empty() && options.suite.empty();
  if (has_own_cases)
    choose_cases(options, options.run);
  else
    load_cases();
  if (!options.plan.empty()) {
    options.line = args.line();
    apply_plan(options);
  }
  const bool has_topology = !options.run.topology.empty() || args.line().resumed;
  settle(options.run, args.line(), true);
  options.line = args.line();
  if (options.line.resumed) options.resume = options.line.resumed->run_dir;
  if (!has_topology && has_own_cases) options.run.topology = default_topology(options, options.run);
  if ((options.until_fail || options.until_confident > 0) && options.repeat == 1) options.repeat = 1000000;
  // Such a run counts failures. Smaller fault schedules would not help to answer its question.
  if ((options.until_confident > 0 || !options.against.empty()) && !args.option("--shrink").given())
    options.run.shrink = 0;
}

int run_command(Args& args) {
  RunArguments options;
  args.add("PATTERN", options.patterns, "Names, * and ? allowed, e.g. 'Fencing.*'; default: the selection");
  add_run_options(args, options.run);
  add_stack_options(args, options.stacks, options.file_systems);
  args.add(
          "--selection", options.selection,
          "lab-test; all: every case; nightly: every case, with the kernel's default timeouts unless --topology says otherwise")
      .one_of({"lab-test", "all", "nightly"})
      .shows_default();
  args.add(
          "--jobs", options.jobs,
          "Run N cases side by side, each with nodes of its own, the longest first; auto: as many as this host carries. With --keep the first failure stays, cases that run then still end, and no other begins")
      .checked_by(number_or_auto)
      .shows_type("N|auto")
      .shows_default(is_installed() ? "auto" : "1");
  const Args::Option plan =
      args.add("--plan", options.plan,
               "Of a night (o2lab plan): the cases of the own shard, kernel and seed come from it")
          .existing_file();
  plan.needs(args.add("--leg", options.leg, "Which leg of that plan").needs(plan));
  for (const char* other : {"PATTERN", "--kernel", "--topology", "--selection", "--stack", "--fs"})
    plan.excludes(args.option(other));
  args.add(
      "--resume", options.resume,
      "Go on with an interrupted run (its directory, and nothing beside it): with its arguments, seed and shard; cases that have a verdict keep it");
  add_repeat_options(args, options);
  add_suite_options(args, options);
  args.option("--suite").excludes(plan);
  args.add(
      "--seed", options.run.seed,
      "Seed of everything random; default: from the clock, see run.json. As with GoogleTest's own --gtest_repeat each repetition takes the next one: a case's verdict.json has its seed");
  args.add_with<std::string>(
          "--schedule", [&options](const std::string& file) { options.run.schedule = read_schedule(file); },
          "Repeat the faults of this schedule.json, for cases that choose theirs at random")
      .existing_file();
  args.add("--shrink", options.run.shrink,
           "When such a case fails, try it with fewer faults, at most N times")
      .from(0, 1000)
      .shows_default();
  args.add(
          "--bundles", options.run.bundles,
          "At most N failures leave bundle.tar.zst in their folder, which `o2lab repro` runs again anywhere; expected ones leave none")
      .from(0, 1000)
      .shows_default();
  args.flag(
      "--fresh", options.run.fresh,
      "Boot the nodes of every case instead of letting them go on from a checkpoint of a cluster like theirs");
  args.flag("--no-skips", options.no_skips,
            "Exit with 1 if a case was skipped: for CI, which has built what every case needs");
  args.flag("--keep", options.run.keep, "Stay at the first failure, nodes running, until Ctrl-C");
  args.flag("--no-faults", options.run.no_faults,
            "Leave every fault out: cases that pass all the same prove nothing")
      .group("");
  args.flag("--naive-disk", options.run.naive_disk,
            "Let QEMU open the disk image with cache=none: loses writes")
      .group("");
  if (!args.parse()) return 0;
  complete(options, args);
  return supervised([&](const StopFd& stop) { return run_cases(options, stop); });
}

}  // namespace o2lab
