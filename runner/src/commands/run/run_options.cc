// SPDX-License-Identifier: GPL-2.0-or-later
// Declares and validates the options of `o2lab run`.
#include <gtest/gtest.h>

#include <algorithm>

#include "base/files/installed.h"
#include "base/text/option_words.h"
#include "base/text/strings.h"
#include "caseapi/case_shapes.h"
#include "caseapi/case_stacks.h"
#include "cli/baseline_option.h"
#include "cli/cases_option.h"
#include "cli/command.h"
#include "cli/plan.h"
#include "cli/schedule_file.h"
#include "cli/setting_options.h"
#include "cli/suite.h"
#include "cli/xfstests_options.h"
#include "commands/run/budget.h"
#include "commands/run/run.h"
#include "report/formats/terminal_text.h"
#include "reproducer/reproducer_file.h"
#include "script/script_case.h"

namespace o2lab {

namespace {

void add_repeat_options(Args& args, RunArguments& options) {
  constexpr const char* group = "Repetitions";
  args.add("--repeat", options.repeat,
           "Run the selected cases N times; with --baseline, N times on each kernel")
      .in_range(1, 1000000)
      .shows_default()
      .group(group);
  const Args::Option until_fail =
      args.add_flag("--until-fail", options.until_fail,
                    "Repeat until a case fails (at most --repeat times; default: no limit)")
          .group(group);
  const Args::Option confident =
      args.add(
              "--until-confident", options.until_confident,
              "Repeat until the failure rate of every case is known with this confidence (for example 0.95): to the precision of --within, or as above or below --rate. With --baseline, repeat until it is known whether the two rates differ. Runs at most --repeat times; default: no limit")
          .in_range(0.5, 0.999999)
          .excludes(until_fail)
          .group(group);
  const Args::Option within =
      args.add(
              "--within", options.within,
              "Precision for --until-confident: the required half-width of the failure rate's confidence interval; with --baseline, the largest difference at which two rates count as equal. A fraction: 0.1 is ten percentage points")
          .needs(confident)
          .in_range(0.001, 0.5)
          .shows_default()
          .group(group);
  const Args::Option rate =
      args.add(
              "--rate", options.rate,
              "Test whether the failure rate is below this fraction (for example 0.05). Exit code: 0 if it is below, 1 if it is above or the result is inconclusive")
          .needs(confident)
          .excludes(within)
          .in_range(0.0, 1.0)
          .group(group);
  // add_xfstests_baseline_option() declares the option for its other values.
  if (baseline_kind_in(args.arguments()) == BaselineKind::kernel)
    args.add(
            "--baseline", options.against,
            "Compare the failure rates on --kernel and on this kernel. Trials run in pairs, in an order chosen by the seed. Exit code: 1 if the rates differ with 95 % confidence (or that of --until-confident), otherwise 0")
        .checked_by(kernel_option_error)
        .shows_type("KERNEL")
        .excludes(until_fail)
        .excludes(rate)
        .excludes(args.declared_option("--budget"))
        .group(group);
  args.add("--known-failures", options.expected,
           "File that lists the known failures. Default: cases/expected.toml, which documents the format")
      .existing_file()
      .group(group);
  args.add(
          "--known-bugs", options.known_bugs,
          "auto: allow for the bugs in cases/bugs that the kernel may have. excuse: do that also with --known-failures, and in a reproducer that you name. strict: require the kernel to have all of the lab's fixes, and omit no step. verify: run each omitted step in a trial of its own, up to --repeat times, and exit with 1 if one never fails")
      .one_of({"auto", "excuse", "strict", "verify"})
      .shows_default()
      .group(group);
  args.set_help_footer(
      R"(Failure rates count only trials with a verdict, not skips or infrastructure errors (INFRA). The brackets
after a rate show the 95 % Wilson interval. If the results decide when the run ends (--until-fail,
--until-confident), the brackets show a confidence sequence, which is wider.

--until-confident checks the result after every trial, which would invalidate an interval designed for a
fixed number of trials. It therefore uses a mixture confidence sequence, and for two kernels a sequential
test on the pairs. With confidence P, the probability that either is ever wrong stays below 1 - P, however
often it is checked. This takes about twice as many trials as a fixed sample: 116 passes show with 95 %
confidence that a rate is below 5 %. Without --until-confident, --baseline uses Fisher's exact test at the end.

With --xfstests, --baseline also takes the xfstests.tsv of an earlier run, which replaces the shipped results,
or the word unpatched. That word runs each skipped test and each unexplained failure on the same source
without patches too, and fails only if the test ends differently there.

  o2lab run Workload.NetworkSplit --repeat 20                          3 of 20 failed, 15 % [5.2-36]
  o2lab run Workload.NetworkSplit --until-confident 0.95 --rate 0.05   is the rate below 5 %?
  o2lab run Workload.NetworkSplit --until-confident 0.95 --within 0.1  measure the rate to +/- 10 points
  o2lab run Workload.NetworkSplit --kernel lab@none --baseline lab --until-confident 0.99)");
}

void add_xfstests_baseline_option(Args& args, RunArguments& options) {
  const BaselineKind kind = baseline_kind_in(args.arguments());
  if (kind == BaselineKind::stored_results)
    args.add("--baseline", options.xfstests_baseline,
             "Compare the tests with these results of an earlier run")
        .existing_file()
        .needs(args.declared_option("--xfstests"))
        .group(kXfstestsOptionGroup);
  if (kind != BaselineKind::unpatched) return;
  const bool has_xfstests = option_value(args.arguments(), "--xfstests").has_value();
  const auto select_unpatched = [&options, has_xfstests](const std::string&) {
    if (!has_xfstests)
      fail(ErrorKind::input,
           "--baseline unpatched requires --xfstests: for cases, name a kernel, such as patched@none");
    options.compares_with_unpatched = true;
  };
  args.add_callback<std::string>("--baseline", select_unpatched, "Repeat unexplained results without patches")
      .group(kXfstestsOptionGroup);
}

void add_xfstests_run_options(Args& args, RunArguments& options) {
  const Args::Option suite = args.declared_option("--xfstests");
  for (const char* other : {"--suite", "--plan", "--selection"}) suite.excludes(args.declared_option(other));
  args.add_flag("-r,--random-order", options.random_order,
                "Start the tests in a random order, which --seed determines")
      .needs(suite)
      .group(kXfstestsOptionGroup);
  add_xfstests_baseline_option(args, options);
}

/// Returns true for patterns such as 'Cost.*', with which the default selection would run nothing.
bool matches_only_nightly_cases(CaseChoice choice) {
  if (choice.typed_patterns.empty() || !cases_selected_by(choice).empty()) return false;
  choice.selection = "all";
  return !cases_selected_by(choice).empty();
}

/// Beside other patterns, a pattern that matches only nightly cases selects nothing, and the run would pass
/// without those cases.
void warn_of_patterns_for_nightly_cases(const CaseChoice& choice) {
  CaseChoice one = choice;
  for (const std::string& pattern : choice.patterns) {
    one.patterns = {pattern};
    if (matches_only_nightly_cases(one))
      print_remark("warning: the selection {} has no case that matches {}: add --selection all",
                   choice.selection, pattern);
  }
}

void warn_of_scripts_with_own_kernel(const RunArguments& options) {
  for (const RegisteredCase* one : cases_selected_by(options))
    if (is_case_file(one->spec.file) &&
        effective_flavour(one->spec, options.run.flavour) != options.run.flavour)
      print_remark("warning: {} runs on {}: remove its line `Kernel:` to run it on the kernel of --kernel",
                   one->spec.file, kernel_name_for_users(one->spec.flavour));
}

void resolve_shape_option(RunArguments& options) {
  for (SettingValue& value : options.settings) {
    if (value.name != "Shape") continue;
    // All cases of the run then share the checkpoints of one shape.
    if (lower_case(value.text) == kRandomShape) {
      value.text = shape_for_seed(options.run.seed);
      if (!testing::GTEST_FLAG(list_tests))
        print_remark("the seed {} selects --shape {}", options.run.seed, value.text);
    } else if (value.text != kPlainShape && !options.typed_patterns.empty() &&
               std::ranges::all_of(cases_selected_by(options), [](const RegisteredCase* one) {
                 return one->spec.shape_freedom == ShapeFreedom::none;
               })) {
      print_remark("warning: --shape changes none of these cases: it needs `# Shape: any` or AnyShape()");
    }
  }
}

/// Returns the kernels of the options, or those of the cases if each case names its own.
std::vector<std::string> kernels_under_test(const RunArguments& options) {
  const std::string& kernel = options.run.flavour;
  if (!options.against.empty()) return {kernel, options.against};
  std::vector<std::string> out;
  for (const RegisteredCase* one : cases_selected_by(options))
    out.push_back(effective_flavour(one->spec, kernel));
  if (out.empty() || std::ranges::count(out, kernel) > 0) return {kernel};
  return out;
}

}  // namespace

/// Selects the cases and derives the options that the user did not give.
static void select_cases_and_apply_defaults(RunArguments& options, Args& args) {
  validate_suite_options(options);
  const bool selects_cases = options.plan.empty() && options.suite.empty() && !options.runs_xfstests;
  if (selects_cases)
    load_and_select_cases(options, options.run);
  else
    load_cases();
  if (selects_cases && !args.declared_option("--selection").was_given() &&
      matches_only_nightly_cases(options)) {
    options.selection = "all";
    print_remark("the patterns match only nightly cases, so those are selected");
  }
  if (selects_cases) warn_of_patterns_for_nightly_cases(options);
  if (selects_cases && options.against.empty() && args.declared_option("--kernel").was_given())
    warn_of_scripts_with_own_kernel(options);
  if (!options.plan.empty()) {
    options.line = args.command_line();
    apply_nightly_plan(options);
  }
  const std::string given_topology = options.run.topology;
  normalize_run_options(options.run, args.command_line(), true);
  options.line = args.command_line();
  resolve_shape_option(options);
  if (options.line.resumed) options.resume_dir = options.line.resumed->run_dir;
  // The journal of a resumed run has the same name for kAutoTopology and for kernel-defaults.
  if (given_topology == kAutoTopology) options.run.topology = given_topology;
  const bool resumes_with_short_timeouts = options.line.resumed && options.run.topology.empty();
  if (given_topology.empty() && selects_cases && !resumes_with_short_timeouts)
    options.run.topology = default_topology(options, options.run);
  if ((options.until_fail || options.until_confident > 0) && options.repeat == 1) options.repeat = 1000000;
  // A run with --until-confident or --baseline only counts failures. Minimizing the fault schedule of each
  // failure (--shrink) would waste time, so it is off by default.
  if ((options.until_confident > 0 || !options.against.empty()) &&
      !args.declared_option("--shrink").was_given())
    options.run.max_shrink_tries = 0;
}

int run_command(Args& args) {
  RunArguments options;
  args.add(
      "PATTERN", options.patterns,
      "Case names, with the wildcards * and ?, e.g. 'Fencing.*'; scripts (NAME.sh); or reproducers (NAME.c, NAME.syz). Default: the cases of --selection");
  add_cases_option(args, options.patterns);
  add_run_options(args, options.run);
  add_stack_options(args, options.stacks, options.file_systems);
  add_storage_option(args, options.storages);
  args.add(
          "--selection", options.selection,
          "Set of cases to run. smoke: ten cases for a quick check after an edit; lab-test: the standard cases that test the most per CPU second, or all that match a PATTERN; standard: all cases except the nightly ones; files: the standard cases for file operations; fixes: all cases for file operations, the fuzzer, and the reproducers of the lab's fixes; all: the standard and the nightly cases")
      .one_of({"smoke", "lab-test", "standard", "files", "fixes", "all"}, {"nightly"})
      .shows_default();
  add_jobs_option(
      args, options.jobs,
      "Run N cases in parallel, each on its own nodes, longest first. With --keep, the lab of the first failure stays up, running cases finish, and no new case starts");
  const Args::Option plan =
      args.add(
              "--plan", options.plan,
              "Superseded by `o2lab nightly`: the plan.json that `o2lab plan` has written. The file sets the kernel, the seed and the cases that this host (shard) runs")
          .existing_file();
  plan.needs(
      args.add(
              "--leg", options.leg,
              "Configuration (leg) of the --plan to run. Each leg combines one kernel with one selection of cases, as given to `o2lab plan` (patched:all) or as named in the plan")
          .checked_by([](std::string& name) {
            std::ranges::replace(name, ':', '-');
            return "";
          })
          .needs(plan));
  for (const char* other :
       {"PATTERN", "--cases", "--kernel", "--topology", "--selection", "--stack", "--fs", "--storage"})
    plan.excludes(args.declared_option(other));
  args.add(
          "--resume", options.resume_dir,
          "Continue the interrupted run in this directory with its original arguments, seed and shard. Cases that have a verdict do not run again. The only other argument allowed is --budget")
      .shows_type("DIR");
  add_setting_options(args, options.settings);
  add_budget_option(args, options);
  add_repeat_options(args, options);
  add_suite_options(args, options);
  args.declared_option("--suite").excludes(plan);
  XfstestsOptions xfstests(args);
  add_xfstests_run_options(args, options);
  args.add(
      "--seed", options.run.seed,
      "Seed for all random choices. Default: derived from the clock and stored in run.json. As with --gtest_repeat, each repetition uses the next seed, which the case's verdict.json records");
  args.add_callback<std::string>(
          "--schedule",
          [&options](const std::string& file) { options.run.schedule = read_fault_schedule(file); },
          "Replay the faults in this schedule.json, in cases that otherwise inject random faults")
      .existing_file();
  args.add(
          "--shrink", options.run.max_shrink_tries,
          "When a case with random faults fails, run it at most N more times, starting within 15 minutes, to find a smaller set of faults that still makes it fail")
      .in_range(0, 1000)
      .shows_default();
  args.add(
          "--bundles", options.run.max_bundles,
          "Write a reproducer archive (bundle.tar.zst) for at most N unexpected failures. `o2lab repro` replays such a bundle on any host")
      .in_range(0, 1000)
      .shows_default();
  args.add_flag("--build-only", options.build_only,
                "Build the kernels and images that the selected cases need, and run nothing");
  args.add_flag("--fresh", options.run.without_checkpoints,
                "Boot the nodes for every case instead of restoring them from a checkpoint");
  args.add_flag(
      "--no-skips", options.fail_on_skip,
      "Exit with 1 if a case was skipped. Meant for CI, where all kernels and images should be built");
  args.add_flag("--keep", options.run.keep_failed_nodes,
                "Stop at the first failure and keep its nodes running until Ctrl-C");
  bool json = false;
  args.add_flag(
      "--json", json,
      "Print the run's results.json on stdout; everything else goes to stderr. If no run starts, as for a shard without cases, stdout stays empty");
  args.add_flag("--no-faults", options.run.no_faults,
                "Inject no faults, to find cases that pass even without their fault")
      .group("");
  args.add_flag("--naive-disk", options.run.naive_disk,
                "Let QEMU open the disk image with cache=none: loses writes")
      .group("");
  if (!args.parse()) return 0;
  options.runs_xfstests = xfstests.is_given();
  // A skip would fail the comparison with that baseline.
  if (!options.xfstests_baseline.empty()) xfstests.keep_known_hangs();
  xfstests.register_cases(options, options.run, options.settings);
  select_cases_and_apply_defaults(options, args);
  options.run.warnings = warn_of_unused_variables(kernels_under_test(options));
  return run_supervised([&](const StopFd& stop) {
    return json ? run_cases_printing_json(options, stop) : run_cases(options, stop);
  });
}

}  // namespace o2lab
