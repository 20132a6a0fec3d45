// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab try` tests a posted patch and reports which cases it breaks or fixes.
#include <fmt/format.h>
#include <poll.h>

#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/text/valid_text.h"
#include "caseapi/case_stacks.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/prepare_run.h"
#include "cli/cases/last_durations.h"
#include "cli/cases/selection.h"
#include "cli/duration_option.h"
#include "cli/gtest_flags.h"
#include "cli/known_bugs_option.h"
#include "cli/run_arguments.h"
#include "cli/setting_options.h"
#include "cli/suite.h"
#include "cli/with_option.h"
#include "cli/xfstests_options.h"
#include "commands/try/try_cases.h"
#include "commands/try/try_patch.h"
#include "commands/try/watched_folder.h"
#include "kernel/builds.h"
#include "kernel/kernel_ref.h"
#include "kernel/kernel_request.h"
#include "run/run_trials.h"

namespace o2lab {

namespace {

constexpr Duration kDefaultSweepTime = 20min;

struct TryArguments : RunArguments {
  std::vector<std::string> inputs;
  std::string base = kernel_request().config.empty() ? kDefaultBase : "custom@none";
  std::string watch;
  BuiltChange built_change;
  std::optional<Duration> fuzz_time, sweep_time;
  bool whole = false, json = false, lockdep = false, no_lockdep = false, fixes = false, no_fixes = false;
  PatchTrialScheduler::Options trials;
};

void report_left_out_cases(const TryArguments& arguments, const CasesToTry& chosen) {
  // With --watch, "no case can run" is thrown as ErrorKind::input. The watch loop catches that kind, so one
  // bad mail does not end the loop.
  if (chosen.cases.empty())
    fail(arguments.watch.empty() ? ErrorKind::environment : ErrorKind::input, "no case can run on {}{}",
         arguments.base,
         chosen.left_out.empty() ? "" : ": for example, one case " + chosen.left_out.begin()->first);
  for (const auto& [why, count] : chosen.left_out)
    fmt::print(stderr, "o2lab: skipping {} case(s): {}\n", count, why);
}

std::vector<std::string> options_for_repeat_command(const TryArguments& options) {
  std::vector<std::string> out;
  if (options.base != kDefaultBase) out.insert(out.end(), {"--kernel", kernel_name_for_users(options.base)});
  if (options.whole) out.emplace_back("--whole");
  if (options.lockdep) out.emplace_back("--lockdep");
  if (options.no_lockdep) out.emplace_back("--no-lockdep");
  if (options.fixes) out.emplace_back("--fixes");
  if (options.no_fixes) out.emplace_back("--no-fixes");
  for (auto word = options.line.args.begin(); word != options.line.args.end() && *word != "--"; ++word)
    for (const std::string name :
         {"--cases",         "--selection", "--stack",         "--fs",    "--storage",      "--topology",
          "--suite",         "--on",        "--timeout",       "--fuzz",  "--xfstests",     "-g",
          "--group",         "-x",          "--exclude-group", "-E",      "--exclude-file", "-c",
          "--configuration", "--sample",    "--accel",         "--clock", "--sweep",        "--budget"}) {
      if (word->starts_with(name + "=")) out.push_back(*word);
      if (*word == name) out.insert(out.end(), word, word + 2);
    }
  if (options.fuzz_time || std::ranges::count(out, "--sample") > 0)
    out.insert(out.end(), {"--seed", std::to_string(options.run.seed)});
  if (!options.command.empty()) out.emplace_back("--");
  out.insert(out.end(), options.command.begin(), options.command.end());
  return out;
}

std::string format_patch_result(const PatchTestResult& answer, bool json) {
  return json ? json_text(patch_result_json(answer), 2) + "\n" : format_patch_summary(answer);
}

int watch_and_test_patch_mails(const fs::path& dir, const TrySetup& setup, bool json, const StopFd& stop) {
  const auto read = [&](const std::vector<std::string>& files) {
    const TemporaryDir scratch(cache_dir() / "try/work");
    return read_posting(setup.run.repository, files, scratch.path(), stop);
  };
  WatchedMailDirectory folder(dir, read);
  fmt::print(
      stderr,
      "o2lab: watching {} for patch mails; the test result for each mail is written to NAME.answer; press Ctrl-C to stop\n",
      dir.native());
  while (!stop.raised()) {
    const std::vector<std::string> mails = folder.next_untested_mails(fs::file_time_type::clock::now());
    if (mails.empty()) {
      pollfd wake{stop.get(), POLLIN, 0};
      ::poll(&wake, 1, 1000);
      continue;
    }
    std::string text, verdict;
    try {
      const PatchTestResult answer = try_patch(setup, mails, stop);
      if (answer.interrupted) break;
      // After a host error, no .answer file is written, so that the next `o2lab try --watch` retries the
      // mail.
      if (overall_patch_verdict(answer) == PatchVerdict::host_failed && !answer.host_error.empty()) return 3;
      text = format_patch_result(answer, json);
      verdict = format_patch_summary(answer);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::input) throw;
      verdict = fmt::format("Not tried: {}\n", to_valid_utf8(error.what()));
      text = json ? json_text(nlohmann::json{{"schema", kTryJsonSchemaVersion},
                                             {"verdict", "no_patch"},
                                             {"exit", 2},
                                             {"text", verdict}},
                              2) +
                        "\n"
                  : verdict;
    }
    for (const std::string& mail : mails) write_file(WatchedMailDirectory::result_file_for(mail), text);
    fmt::print("{}: {}\n", WatchedMailDirectory::result_file_for(mails.front()).native(),
               verdict.substr(0, verdict.find('\n')));
    std::fflush(stdout);
  }
  return kInterrupted;
}

int run_try(const TryArguments& arguments, const StopFd& stop) {
  kernel_request().reject_unused_config({arguments.base});
  std::optional<ExternalSuite> suite;
  if (!arguments.suite.empty()) suite.emplace(arguments, stop);
  const RunArguments& options = suite ? suite->options() : arguments;
  const bool has_named_cases = suite || !options.typed_patterns.empty();
  const Duration sweep_time =
      arguments.sweep_time.value_or(has_named_cases ? Duration::zero() : kDefaultSweepTime);
  const bool has_further_kernels = !has_named_cases && arguments.built_change.kernel.empty();
  TryCaseRequest request{.choice = options,
                         .default_cases = {},
                         .has_named_cases = has_named_cases,
                         .wants_lockdep = arguments.lockdep || (has_further_kernels && !arguments.no_lockdep),
                         .wants_fixes = arguments.fixes || (has_further_kernels && !arguments.no_fixes),
                         .wants_sweep = sweep_time > Duration::zero()};
  for (const RegisteredCase* one : cases_selected_by(options))
    request.default_cases.push_back(one->full_name());
  TrySetup setup{.run = options.run,
                 .limits = pool_limits_for(options),
                 .strategy = {.trials = arguments.trials,
                              .cases = {},
                              .durations = RecordedTimes(options.run).expected_durations(),
                              .is_suite = suite.has_value()},
                 .base = arguments.base,
                 .whole = arguments.whole,
                 .unattended = !arguments.watch.empty(),
                 .prepare_run =
                     [&] {
                       prepare_host(options.run, stop);
                       load_image(options.run.repository, "default");
                     },
                 .cases =
                     [&](const RunOptions& run, const std::vector<std::string>& paths) {
                       CasesToTry chosen = cases_to_try(request, run, paths, stop);
                       report_left_out_cases(arguments, chosen);
                       return chosen;
                     },
                 .typed_options = options_for_repeat_command(arguments),
                 .built_change = arguments.built_change,
                 .sweep_time = sweep_time,
                 .requires_sweep = arguments.sweep_time.has_value(),
                 .requires_lockdep = arguments.lockdep,
                 .requires_fixes = arguments.fixes,
                 .fuzz_time = arguments.fuzz_time,
                 .fuzz_file_system = options.file_systems.size() == 1 ? options.file_systems.front() : ""};
  // A version, a tree or a tarball as the base keeps its configuration.
  if (const KernelRef base(setup.base); base.name() == setup.base && base.is_well_formed() &&
                                        flavour_error(options.run.repository, setup.base).empty())
    setup.base = common_kernel_for_cases(options.run, cases_selected_by(options), setup.base, stop);
  if (!arguments.watch.empty())
    return watch_and_test_patch_mails(arguments.watch, setup, arguments.json, stop);
  const PatchTestResult answer = try_patch(setup, arguments.inputs, stop);
  fmt::print("{}", format_patch_result(answer, arguments.json));
  return answer.interrupted ? kInterrupted : exit_code(overall_patch_verdict(answer));
}

}  // namespace

int try_command(Args& args) {
  TryArguments options;
  options.jobs = 0;
  options.selection = "standard";
  apply_kernel_variable(args);
  args.add("PATCH", options.inputs,
           "A mail, mbox or diff, an output directory of git format-patch, or - for standard input");
  args.add(
          "--kernel", options.base,
          "The baseline, to which the patches are applied: a kernel of the lab (debian, patched, debug@none, …), a version of Debian's kernel (7.3, 6.1.0-18-amd64), or a source tree")
      .checked_by([](std::string& name) {
        // kernel-config/try.sh resolves paths and the versions of KERNEL_SRC.
        if (name.starts_with("patched") || (std::ranges::count(name, '.') > 1 && !fs::exists(name)))
          name = KernelRef(name).name();
        return "";
      })
      .shows_default(kernel_name_for_users(options.base));
  add_with_option_to_kernel(args, options.base, {"--changed-kernel"});
  args.add(
          "--cases", options.patterns,
          "Run only these cases, including nightly ones: a name with the wildcards * and ?, a script, or a reproducer (NAME.c, NAME.syz). May be repeated")
      .shows_type("PATTERN")
      .repeatable();
  args.add(
          "--selection", options.selection,
          "Set of cases to run, besides those for the changed code. smoke: those of `make smoke`; lab-test: those of `make lab-test`; standard: all cases except the nightly ones; all: every case. Except with smoke, Cost.* is added if the patch changes code that those cases run")
      .one_of({"smoke", "lab-test", "standard", "all"})
      .shows_default();
  add_stack_options(args, options.stacks, options.file_systems);
  add_storage_option(args, options.storages);
  args.add_flag("--keep-going", options.trials.keep_going,
                "Run all cases even after a regression is confirmed");
  add_duration_option(
      args, "--fuzz", options.fuzz_time,
      "After the cases, fuzz the patched kernel for this long, such as 10m. A finding that the baseline does not have is a regression");
  add_duration_option(
      args, "--sweep", options.sweep_time,
      "Park tasks in the changed functions and their callers for this long, plus the recordings of the scenarios; a running batch of points is finished. 0s omits the sweep. Default: 20m, or 0s with --cases");
  const Args::Option lockdep =
      args.add_flag("--lockdep", options.lockdep, "Run the cases of --cases under lockdep too");
  args.add_flag("--no-lockdep", options.no_lockdep,
                "Run no cases under lockdep, whose kernel needs a whole build once")
      .excludes(lockdep);
  const Args::Option fixes =
      args.add_flag("--fixes", options.fixes, "Run the cases of --cases with the lab's fixes too");
  args.add_flag("--no-fixes", options.no_fixes, "Run no file cases or reproducers with the lab's fixes")
      .excludes(fixes);
  const Args::Option budget = add_budget_option(
      args, options.budget_end,
      "Stop after this much real time, such as 30m. Builds count, but are not interrupted. Without a confirmed regression, the answer is then inconclusive");
  int pairs = static_cast<int>(options.trials.max_pairs);
  args.add(
          "--pairs", pairs,
          "If a case has different results with and without the patches, repeat it at most this many times on each kernel. The default is also the minimum")
      .in_range(pairs, 1000000)
      .shows_default();
  const Args::Option whole = args.add_flag(
      "--whole", options.whole,
      "Build complete kernels, which is needed for a patch outside fs/ocfs2, fs/dlm and fs/gfs2");
  args.add("--watch", options.watch,
           "Test each mail that appears in this directory, and write the result to NAME.answer next to it")
      .existing_directory()
      .excludes(whole)
      .excludes(budget);
  args.add("--changed-kernel", options.built_change.kernel,
           "For `o2lab nightly`: test this built kernel instead of patches. The baseline must be built too")
      .excludes(lockdep)
      .excludes(fixes)
      .group("");
  args.add("--changed-file", options.built_change.paths, "A file that --changed-kernel changes")
      .repeatable()
      .group("");
  args.add_flag("--json", options.json, "Print the result as JSON, with every case and line");
  add_jobs_option(args, options.jobs, "Run N cases in parallel, each on its own nodes");
  args.add("--seed", options.run.seed, "Seed for all random choices. Default: derived from the clock");
  args.add("--topology", options.run.topology, "As for `o2lab run`");
  add_host_options(args, options.run);
  add_suite_options(args, options);
  XfstestsOptions xfstests(args);
  for (const char* other : {"--suite", "--fuzz"})
    args.declared_option("--xfstests").excludes(args.declared_option(other));
  add_setting_option(args, options.settings, *find_setting("Timeout")).group("External suites");
  add_known_bugs_option(args, options.run.known_bugs);
  args.set_help_footer(
      "Exit code: 0 no difference or a fix, 1 regression, 2 does not apply or compile, 3 host error, 4 inconclusive.");
  if (!args.parse()) return 0;
  if (options.inputs.empty() == (options.watch.empty() && options.built_change.kernel.empty()))
    fail(ErrorKind::input, "try: give either patch files or --watch DIRECTORY: see {} try --help",
         invoked_program_name());
  if (options.fuzz_time && *options.fuzz_time <= Duration::zero())
    fail(ErrorKind::input, "--fuzz: must be positive, such as 90s, 10m or 1h");
  if (options.sweep_time && *options.sweep_time < Duration::zero())
    fail(ErrorKind::input, "--sweep: must not be negative: use a time such as 10m, or 0s");
  reject_gtest_selection("try");
  validate_suite_options(options);
  if (!options.settings.empty() && options.suite.empty() && !xfstests.is_given())
    fail(ErrorKind::input, "--timeout requires --suite or --xfstests");
  xfstests.register_cases(options, options.run, options.settings);
  options.trials.max_pairs = static_cast<unsigned>(pairs);
  const bool has_topology = !options.run.topology.empty();
  // Cases that the user names run even if they are nightly cases.
  if (!options.patterns.empty()) options.selection = "all";
  if (options.suite.empty()) load_and_select_cases(options, options.run);
  reject_unknown_patterns(options.patterns);
  normalize_run_options(options.run, args.command_line());
  options.line = args.command_line();
  if (std::string base = options.base; kernel_option_error(base).empty())
    options.run.warnings = warn_of_unused_variables({base}, SeriesUse::ignored_for_files);
  if (!has_topology && options.suite.empty()) options.run.topology = default_topology(options, options.run);
  return run_supervised([&](const StopFd& stop) { return run_try(options, stop); });
}

}  // namespace o2lab
