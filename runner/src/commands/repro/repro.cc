// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab repro: parses the options, selects the bugs, and builds the kernels of each.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/valid_text.h"
#include "bugs/bug_kernel.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/prepare_run.h"
#include "cli/command.h"
#include "cli/with_option.h"
#include "commands/repro/bugs_json.h"
#include "commands/repro/repro_bundle.h"
#include "commands/repro/repro_each.h"
#include "commands/repro/repro_strategy.h"
#include "kernel/kernel_builder.h"
#include "kernel/kernel_request.h"
#include "report/formats/terminal_text.h"
#include "reproducer/reproducer_file.h"
#include "run/admission.h"
#include "run/kernel_choice.h"
#include "run/run_trials.h"
#include "script/reproducer_case.h"
#include "script/script_case.h"
#include "worker/bundle.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

std::string kernel_names_of(const Bug& bug) {
  std::vector<std::string> names = bug.reproducing_flavours;
  std::ranges::transform(names, names.begin(), kernel_name_for_users);
  return fmt::format("{}", fmt::join(names, ", "));
}

struct ReproOptions {
  std::vector<std::string> patterns;  ///< IDs of bugs and paths of reproducers, or the path of one bundle
  RunOptions run = default_run_options();
  bool all = false;
  bool json = false;
  bool both = false;  ///< also run the kernel without the bug
  /// --kernel: the flavour to run on; if empty, the first one that bug.toml names
  std::string bug_kernel = kernel_request().config.empty() ? "" : "custom";
  int bug_runs = 0;  ///< --repeat: the number of runs on each kernel; 0 means until the bug reproduces
  int jobs = 1;
  int bundles_per_bug = 1;  ///< one is enough, because the kernels of a bug can be rebuilt in seconds
};

KernelBuild build_and_load_kernel(const RunOptions& run, const std::string& kernel, const StopFd& stop) {
  ensure_kernel_built(run.repository, kernel, stop, stdout);
  return load_kernel(run.repository, kernel);
}

/// Builds the kernel that has the bug (`bad`), or the kernel that does not.
KernelBuild build_bug_kernel(const RunOptions& run, const Bug& bug, const std::string& flavour, bool bad,
                             const StopFd& stop) {
  const KernelBuilder builder(run.repository, stop);
  const BugKernel& kernel = bad ? bug.bad_kernel : bug.good_kernel;
  const KernelRef configured(kernel_for_case(run, find_case(bug.case_name)->spec,
                                             kernel_make_variable_value(bug, kernel, flavour), stop));
  if (configured.is_binary() && compares_binary_kernels(bug, flavour))
    return build_and_load_kernel(run, configured.name(), stop);
  const KernelRef link = KernelRef(flavour).for_bug(bug.id, bad);
  builder.build_modules(
      {.flavour = configured.base().name(),
       .series_end = kernel.last_series_part,
       .omitted_fixes = kernel.omitted_fix_numbers,
       .extra_patches = kernel.patches,
       .default_source = kernel.linux_version.empty() ? bug.linux_version : kernel.linux_version},
      link, stdout);
  return load_kernel(builder.repository(), link.name());
}

/// True if the kernel runs as the user has named it. For a comparison with the good kernel, and for a bug
/// that needs a patch, build_bug_kernel() decides.
bool runs_unchanged(const ReproOptions& options, const Bug& bug, const KernelRef& kernel) {
  const bool needs_patches =
      ((options.both || options.all) && bug.has_good_kernel) || !bug.bad_kernel.patches.empty();
  if (kernel.is_from_files() && needs_patches)
    fail(
        ErrorKind::input,
        "{}: {} needs patches, but the kernel {} is tested as it is: give its source as KERNEL_SRC, with --kernel lab",
        bug.id, options.both ? "--baseline" : "the reproducer", kernel.name());
  return kernel.is_external() && !needs_patches;
}

KernelBuild build_unchanged_kernel(const RunOptions& run, const Bug& bug, const std::string& flavour,
                                   const StopFd& stop) {
  const std::string wanted =
      flavour == "debian" ? kernel_make_variable_value(bug, bug.bad_kernel, flavour) : flavour;
  return build_and_load_kernel(run, kernel_for_case(run, find_case(bug.case_name)->spec, wanted, stop), stop);
}

ReproResult reproduce_bug(const ReproOptions& options, const Bug& reported, const StopFd& stop) {
  const std::string flavour =
      options.bug_kernel.empty() ? reported.reproducing_flavours.front() : options.bug_kernel;
  const Bug bug = adapt_bug_to_kernel(reported, flavour);
  print_wrapped(stdout, "o2lab: {}: {}\n", bug.id, bug.title);
  for (const std::string& source : bug.report_references) fmt::print("  {}\n", source);
  std::fflush(stdout);
  update_image_of_case(options.run, find_case(bug.case_name)->spec, stop);
  ReproStrategy::Kernels kernels{flavour,
                                 runs_unchanged(options, bug, KernelRef(flavour))
                                     ? build_unchanged_kernel(options.run, bug, flavour, stop)
                                     : build_bug_kernel(options.run, bug, flavour, true, stop),
                                 std::nullopt};
  if ((options.both || options.all) && bug.has_good_kernel)
    kernels.good = build_bug_kernel(options.run, bug, flavour, false, stop);
  if (kernels.good && kernels.good->flavour == kernels.bad.flavour)
    fail(ErrorKind::input,
         "{}: {} is also the good kernel: give --kernel another version, or omit --baseline", bug.id,
         kernel_name_for_users(kernels.bad.flavour));
  RunOptions run_options = options.run;
  run_options.run_id = new_run_id();
  run_options.flavour = kernels.bad.flavour;
  run_options.known_bugs.is_strict = true;  // the case must not omit the step that shows its bug
  run_options.max_bundles = options.bundles_per_bug;
  ReproStrategy strategy(options.run, bug, std::move(kernels), options.bug_runs);
  // The estimate needs the flavour, which the name of a bug's kernel does not show.
  RunOptions estimated = options.run;
  estimated.flavour = flavour;
  const int workers = fixed_worker_count(options.jobs, estimated, {find_case(bug.case_name)});
  const int code = run_trials(strategy, run_options, {.workers = workers}, stop);
  return {code, strategy.verdict()};
}

/// Lists all bugs. An invalid bug.toml is reported and skipped.
int list_bugs(const fs::path& repository) {
  int code = 0;
  for (const std::string& id : bug_ids(repository)) {
    try {
      Bug bug = load_bug(repository, id);
      bug = adapt_bug_to_kernel(bug, bug.reproducing_flavours.front());
      fmt::print(
          "{}\n  {}\n  kernels: {}; bad: {}; good: {}; reproduces in about {:.3g} % of runs of {} each, with {}\n",
          id, bug.title, kernel_names_of(bug), bug.bad_kernel.description(),
          bug.has_good_kernel ? bug.good_kernel.description() : "none known", 100 * bug.reproduction_rate,
          human(bug.trial_duration), bug.case_name);
    } catch (const Error& error) {
      print_remark("{}", error.what());
      code = exit_code(error.kind());
    }
  }
  return code;
}

bool reproduces_on(const Bug& bug, const std::string& kernel) {
  return kernel.empty() || std::find(bug.reproducing_flavours.begin(), bug.reproducing_flavours.end(),
                                     kernel) != bug.reproducing_flavours.end();
}

/// Describes a reproducer that has no bug.toml. Any failure of its case counts as the symptom.
Bug bug_of_reproducer(const fs::path& file, const std::string& kernel) {
  Bug bug;
  bug.id = "reproducer";
  bug.title = file.native();
  bug.case_name = register_script(file);
  bug.reproducing_flavours = {kernel.empty() ? "debian" : kernel};
  if (KernelRef(kernel).is_custom()) bug.bad_kernel.last_series_part = "none";
  bug.symptom.finding_regex = ".";
  bug.has_good_kernel = false;
  return bug;
}

/// Loads and checks all selected bugs, so that errors appear before the first kernel is built. With --all, an
/// invalid bug.toml is reported and skipped.
std::vector<Bug> load_selected_bugs(const ReproOptions& options) {
  const fs::path& repository = options.run.repository;
  std::vector<Bug> out;
  for (const std::string& id : options.all ? bug_ids(repository) : options.patterns) {
    try {
      Bug bug = is_reproducer(id) ? bug_of_reproducer(id, options.bug_kernel) : load_bug(repository, id);
      require_runnable_reproducer(find_case(bug.case_name)->spec.file);
      if (reproduces_on(bug, options.bug_kernel) || (!options.all && can_run_on(bug, options.bug_kernel)))
        out.push_back(std::move(bug));
      else if (!options.all)
        fail(ErrorKind::input, "--kernel {}: {} reproduces on {}, according to {}", options.bug_kernel,
             bug.id, kernel_names_of(bug), bug.toml_file.native());
    } catch (const Error& error) {
      if (!options.all) throw;
      print_remark("skipping a bug: {}", error.what());
    }
  }
  return out;
}

bool is_existing_bundle(const std::string& word) {
  std::error_code ignored;
  return fs::exists(word.ends_with(".tar.zst") ? fs::path(word) : fs::path(word) / kManifestName, ignored);
}

}  // namespace

static int run_repro(const ReproOptions& options, const StopFd& stop) {
  if (options.patterns.size() == 1 && is_bundle(options.patterns.front()) &&
      !is_reproducer(options.patterns.front()))
    return repro_bundle(options.patterns.front(), options.run,
                        options.bug_runs > 0 ? options.bug_runs : kDefaultBundleRuns, stop);
  if (options.all && !options.patterns.empty())
    fail(ErrorKind::input, "repro: give either --all or bug IDs, not both");
  if (options.both && std::ranges::any_of(options.patterns, is_reproducer))
    fail(
        ErrorKind::input,
        "repro: --baseline needs a bug.toml that names the fix: create one with `{} new-bug ID --from-c FILE`",
        invoked_program_name());
  if (options.patterns.empty() && !options.all) return list_bugs(options.run.repository);
  kernel_request().reject_unused_config({options.bug_kernel});
  const std::vector<Bug> wanted = load_selected_bugs(options);
  if (wanted.empty())
    fail(ErrorKind::input, "--kernel {}: no bug in cases/bugs reproduces on this kernel", options.bug_kernel);
  if (options.all && !options.bug_kernel.empty())
    print_remark("running only the bugs that name the kernel {}", kernel_name_for_users(options.bug_kernel));
  prepare_host(options.run, stop);
  return reproduce_each_bug(
      wanted, [&](const Bug& bug) { return reproduce_bug(options, bug, stop); },
      [&] { return stop.raised(); }, stdout);
}

int repro_command(Args& args) {
  ReproOptions options;
  // A bundle has its own kernel, and its program knows no other.
  const bool has_bundle = std::ranges::any_of(args.arguments(), is_existing_bundle);
  if (!has_bundle) apply_kernel_variable(args, {"--json"});
  args.add(
      "ID|FILE", options.patterns,
      "Directories in cases/bugs/ (none: list them), reproducers (NAME.c, NAME.syz), or the bundle.tar.zst of a failed case, or an extracted bundle");
  args.add_flag("--all", options.all, "Run every bug, as with --baseline");
  args.add_flag(
      "--baseline", options.both,
      "Also run the baseline, the good kernel of bug.toml, alternating with the kernel that has the bug");
  args.add(
          "--kernel", options.bug_kernel,
          "A kernel that bug.toml names; default: the first. You can also give a version of Debian's kernel or your own kernel, as for `o2lab run`. With --all, run only the bugs that name this kernel")
      .checked_by(kernel_option_error);
  if (!has_bundle)
    add_with_option_to_kernel(args, options.bug_kernel.empty() ? "debian" : options.bug_kernel, {"--json"},
                              /*baseline_is_flag=*/true);
  args.add(
          "--repeat", options.bug_runs,
          "Run exactly N times, to measure the failure rate. By default, each kernel runs until the symptom occurs, or often enough to see it with 99 % probability at the rate in bug.toml (at least 3 times). For a bundle, N is the maximum number of runs (default: 21)")
      .in_range(1, 1000000);
  add_jobs_option(args, options.jobs, "Run N trials in parallel, each on its own nodes");
  args.add("--bundles", options.bundles_per_bug,
           "Write a reproducer archive (bundle.tar.zst) for at most N failures of each bug")
      .in_range(0, 1000)
      .shows_default();
  const Args::Option json = args.add_flag("--json", options.json, "Run nothing, and print the bugs as JSON");
  for (const char* other : {"--all", "--baseline", "--kernel", "--repeat"})
    json.excludes(args.declared_option(other));
  add_host_options(args, options.run);
  args.add("--seed", options.run.seed, "Random seed; default: from the clock");
  args.set_help_footer(
      R"(cases/bugs/ID/bug.toml describes a bug: the report, the symptom, the affected kernels and the case that
reproduces it. Patches in the same directory (a fix, or the revert of one) make the bad and the good kernel.
Both share one vmlinux, so after `make kernel` they build in seconds.

A bundle is the archive that a failed case writes. It has the program, kernel, image, topology, seed and faults.
The program in a bundle runs on this host with your permissions: use only bundles that you trust.

Exit: 0 reproduced (with --baseline, the good kernel also passed often enough), 1 not reproduced,
3 too few runs had a verdict.

  o2lab repro                          list the bugs
  o2lab repro quorum-lock-softirq --baseline
  o2lab repro repro.c                  run a C reproducer on Debian's unpatched kernel
  o2lab repro results/latest/cases/Suite.Name/bundle.tar.zst
  o2lab repro --all --kernel debug     run all bugs of that flavour and print a table)");
  if (!args.parse()) return 0;
  if (options.json) {
    fmt::print("{}\n", json_text(bugs_as_json(options.run.repository, options.patterns), 2));
    return 0;
  }
  load_cases();
  normalize_run_options(options.run, args.command_line());
  if (!options.bug_kernel.empty() && !options.both && !options.all)
    options.run.warnings = warn_of_unused_variables({options.bug_kernel});
  return run_supervised([&](const StopFd& stop) { return run_repro(options, stop); });
}

}  // namespace o2lab
