// SPDX-License-Identifier: GPL-2.0-or-later
// The options of `o2lab run`.
#include "base/installed.h"
#include "cli/commands.h"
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
  return CLI::Range(1, 16)(text).empty() ? "" : text + ": neither 1 to 16 nor auto";
}

void add_repeat_options(CLI::App& run, Options& options) {
  constexpr const char* group = "Repetitions";
  run.add_option("--repeat", options.repeat, "Run the selection N times; with --against each kernel N times")
      ->check(CLI::Range(1, 1000000))
      ->capture_default_str()
      ->group(group);
  CLI::Option* until_fail =
      run.add_flag("--until-fail", options.until_fail,
                   "Repeat until a case fails (at most --repeat times, default for ever)")
          ->group(group);
  CLI::Option* confident =
      run.add_option(
             "--until-confident", options.until_confident,
             "Repeat until the failure rate of every case is known with this probability (0.95, say): "
             "within --within, or on which side of --rate; with --against, whether the two rates differ "
             "(at most --repeat times, default for ever)")
          ->check(CLI::Range(0.5, 0.999999))
          ->excludes(until_fail)
          ->group(group);
  CLI::Option* within =
      run.add_option("--within", options.within,
                     "Half the width of the interval that is narrow enough, or by how much two rates "
                     "may differ and still count as the same; a share: 0.1 is ten points")
          ->needs(confident)
          ->check(CLI::Range(0.001, 0.5))
          ->capture_default_str()
          ->group(group);
  CLI::Option* rate =
      run.add_option("--rate", options.rate,
                     "Ask whether the failure rate is below this share (0.05, say) or above. The exit "
                     "code is the answer: 0 below, 1 above or not known")
          ->needs(confident)
          ->excludes(within)
          ->check(CLI::Range(0.0, 1.0))
          ->group(group);
  run.add_option(
         "--against", options.against,
         "Run each case on the --kernel and on this one in turn, in pairs whose order the seed draws, nodes "
         "booted for each trial (a checkpoint would be another one for each kernel). A kernel is a FLAVOUR, "
         "or "
         "FLAVOUR@NAME as `make kernel` has it: its modules with the series up to part NAME, none for the "
         "source "
         "as it is. Exit: 1 when the rates differ, with 95 % confidence or "
         "that "
         "of --until-confident; 0 when that is not shown")
      ->excludes(until_fail)
      ->excludes(rate)
      ->group(group);
  run.add_option("--expected", options.expected,
                 "File of the failures that are expected; default: cases/expected.toml, which tells how")
      ->check(CLI::ExistingFile)
      ->group(group);
  run.footer(
      "Failure rates are of trials with a verdict: a skip, or a failure of the lab itself (INFRA), is none. "
      "Shown\n"
      "beside them in brackets is Wilson's interval at 95 %; where the outcome ends the run (--until-fail,\n"
      "--until-confident) the wider confidence sequence.\n"
      "\n"
      "--until-confident looks after every trial, which an interval made for a fixed number of trials does "
      "not\n"
      "bear. It uses a confidence sequence (a mixture of all rates against each rate), and for two kernels "
      "a\n"
      "sequential test over the pairs: the probability that either is ever wrong stays below 1 - P however "
      "often\n"
      "it is looked at. The price is about twice the trials of a number fixed beforehand: 116 passes show "
      "that a\n"
      "rate is below 5 % with 95 %. Without it, --against goes by Fisher's exact test at the end.\n"
      "\n"
      "  o2lab run Workload.NetworkSplit --repeat 20                          3 of 20 failed, 15 % [5.2-36]\n"
      "  o2lab run Workload.NetworkSplit --until-confident 0.95 --rate 0.05   is it below 5 %?\n"
      "  o2lab run Workload.NetworkSplit --until-confident 0.95 --within 0.1  to ten points either way\n"
      "  o2lab run Workload.NetworkSplit --kernel lab@none --against lab --until-confident 0.99");
}

}  // namespace

void declare_run(CLI::App& app, Options& options, Chosen& chosen) {
  CLI::App* run = app.add_subcommand(
      "run", "Run cases; all --gtest_… flags and GTEST_… variables work as GoogleTest documents");
  run->add_option("PATTERN", options.patterns,
                  "Names, * and ? allowed, e.g. 'Fencing.*'; default: the selection");
  add_run_options(*run, options);
  add_stack_options(*run, options);
  run->add_option("--selection", options.selection,
                  "lab-test; all: every case; nightly: every case, with the kernel's default timeouts unless "
                  "--topology says otherwise")
      ->check(CLI::IsMember({"lab-test", "all", "nightly"}))
      ->capture_default_str();
  run->add_option(
         "--jobs", options.jobs,
         "Run N cases side by side, each with nodes of its own, the longest first; auto: as many as this "
         "host carries. With --keep the first failure stays, cases that run then still end, and no other "
         "begins")
      ->transform(CLI::Validator(number_or_auto, ""))
      ->type_name("N|auto")
      ->default_str(is_installed() ? "auto" : "1");
  CLI::Option* plan =
      run->add_option("--plan", options.plan,
                      "Of a night (o2lab plan): the cases of the own shard, kernel and seed come from it")
          ->check(CLI::ExistingFile);
  plan->needs(run->add_option("--leg", options.leg, "Which leg of that plan")->needs(plan));
  for (const char* other : {"PATTERN", "--kernel", "--topology", "--selection", "--stack", "--fs"})
    plan->excludes(run->get_option(other));
  run->add_option(
      "--resume", options.resume,
      "Go on with an interrupted run (its directory, and nothing beside it): with its arguments, seed "
      "and shard; cases that have a verdict keep it");
  add_repeat_options(*run, options);
  add_suite_options(*run, options);
  run->add_option(
      "--seed", options.run.seed,
      "Seed of everything random; default: from the clock, see run.json. As with GoogleTest's own "
      "--gtest_repeat each repetition takes the next one: a case's verdict.json has its seed");
  run->add_option_function<std::string>(
         "--schedule", [&options](const std::string& file) { options.run.schedule = read_schedule(file); },
         "Repeat the faults of this schedule.json, for cases that choose theirs at random")
      ->check(CLI::ExistingFile);
  run->add_option("--shrink", options.run.shrink,
                  "When such a case fails, try it with fewer faults, at most N times")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  run->add_option("--bundles", options.run.bundles,
                  "At most N failures leave bundle.tar.zst in their folder, which `o2lab repro` runs again "
                  "anywhere; expected ones leave none")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  run->add_flag(
      "--fresh", options.run.fresh,
      "Boot the nodes of every case instead of letting them go on from a checkpoint of a cluster like "
      "theirs");
  run->add_flag("--no-skips", options.no_skips,
                "Exit with 1 if a case was skipped: for CI, which has built what every case needs");
  run->add_flag("--keep", options.run.keep, "Stay at the first failure, nodes running, until Ctrl-C");
  run->add_flag("--no-faults", options.run.no_faults,
                "Leave every fault out: cases that pass all the same prove nothing")
      ->group("");
  run->add_flag("--naive-disk", options.run.naive_disk,
                "Let QEMU open the disk image with cache=none: loses writes")
      ->group("");
  run->callback([&options, &chosen, run] {
    if (run->count("--jobs") == 0) options.jobs = is_installed() ? 0 : 1;
    chosen.supervised = run_cases;
  });
}

}  // namespace o2lab
