// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab series: parses the options, builds the modules of every prefix of the series, and runs the cases.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/error.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/prepare_run.h"
#include "cli/cases_option.h"
#include "cli/gtest_flags.h"
#include "commands/series/series_strategy.h"
#include "kernel/kernel_builder.h"
#include "run/admission.h"
#include "run/run_trials.h"

namespace o2lab {

namespace {

void check_part_names(const std::vector<std::string>& requested, const std::vector<SeriesPart>& parts) {
  std::vector<std::string> names{"none"};
  for (const SeriesPart& part : parts) names.push_back(part.name);
  for (const std::string& at : requested)
    if (std::find(names.begin(), names.end(), at) == names.end())
      fail(ErrorKind::input, "--at {}: the series has no such part: use {}", at, fmt::join(names, ", "));
}

/// Returns the prefixes of the first flavour, after checking that all flavours have the same number of them.
std::vector<ModulePrefix> load_common_prefixes(const fs::path& repository,
                                               const std::set<std::string>& flavours) {
  std::vector<ModulePrefix> first;
  for (const std::string& flavour : flavours) {
    const fs::path dir = KernelRef(flavour).with_prefixes().dir(repository);
    const std::vector<ModulePrefix> prefixes =
        load_module_prefixes(dir, "run `kernel-config/build.sh --prefixes` with KERNEL=" + flavour);
    if (first.empty()) first = prefixes;
    if (prefixes.size() != first.size())
      fail(
          ErrorKind::environment,
          "{}: built with {} prefixes of the series, but the other kernels with {}: the series may have changed during the build: run the command again",
          dir.native(), prefixes.size(), first.size());
  }
  return first;
}

}  // namespace

static int run_series(SeriesOptions options, const StopFd& stop) {
  reject_gtest_selection("o2lab series");
  reject_unknown_patterns(options.patterns);
  const Rounds::Cases cases = cases_for_series(cases_selected_by(options));
  RunOptions scratch = options.run;
  assign_kernels_with_options(scratch, cases, stop);
  std::set<std::string> flavours;
  for (const RegisteredCase* one : cases) flavours.insert(effective_flavour(one->spec, options.run.flavour));

  const fs::path& repository = options.run.repository;
  const KernelBuilder builder(repository, stop);
  check_part_names(options.selected_parts, builder.list_parts(options.run.flavour, options.series));
  prepare_host(options.run, stop);
  for (const RegisteredCase* one : cases) update_image_of_case(options.run, one->spec, stop);
  const TimePoint started = Clock::now();
  for (const std::string& flavour : flavours)
    builder.build_prefixes(flavour, options.series, options.progress_stream());
  const std::vector<ModulePrefix> prefixes = load_common_prefixes(repository, flavours);
  std::map<std::string, KernelBuild> builds;
  for (const std::string& flavour : flavours)
    builds[flavour] = load_kernel(repository, KernelRef(flavour).with_prefixes().name());
  fmt::print(options.progress_stream(), "o2lab: built the modules of {} prefixes for {} in {}\n",
             prefixes.size(), fmt::join(flavours, ", "), human(Clock::now() - started));

  options.jobs = fixed_worker_count(options.jobs, options.run, cases);
  SeriesStrategy strategy(options, cases, prefixes, std::move(builds));
  RunOptions run_options = options.run;
  run_options.max_shrink_tries = 0;
  run_options.flavour =
      KernelRef(flavours.contains(options.run.flavour) ? options.run.flavour : *flavours.begin())
          .with_prefixes()
          .name();
  return run_trials(strategy, run_options, {.workers = options.jobs}, stop);
}

static void add_series_options(Args& args, SeriesOptions& options) {
  args.add("PATTERN", options.patterns,
           "Case names, with the wildcards * and ?, such as 'Locking.*'; default: the cases of --selection");
  add_cases_option(args, options.patterns);
  args.add(
          "--selection", options.selection,
          "Cases to run without a PATTERN: lab-test (those of `make lab-test`), standard (all except the nightly ones) or all")
      .one_of({"lab-test", "standard", "all"})
      .shows_default();
  args.add("--series", options.series,
           "Series file, or a directory that has one; default: SERIES, else kernel-config/patches/series");
  args.add("--at", options.selected_parts,
           "Run only the prefixes that end with these parts (\"none\": no part); may be repeated")
      .repeatable()
      .shows_type("PART");
  args.add_flag(
      "--edges", options.only_boundary_cells,
      "Run each case only around the part that should fix it and with the whole series; quick, and enough while you work on one patch");
  add_jobs_option(args, options.jobs, "Run N cases in parallel, each on its own nodes");
  args.add_flag("--fresh", options.reboot_for_each_cell,
                "Reboot the nodes for every cell instead of swapping modules");
  args.add("--seed", options.run.seed, "Random seed; default: from the clock");
  args.add_flag("--json", options.json, "Print the matrix as JSON on stdout; everything else goes to stderr");
  args.set_help_footer(
      R"help(Lines of the form "# part NAME: TITLE" group the patches of a series file into parts. Without such lines, each
patch is a part. A prefix is the series up to the end of a part; the first prefix, "none", has no patch.
All prefixes share one vmlinux. For each prefix, o2lab builds the modules, swaps them into the running nodes,
verifies their build IDs and runs the case. Nodes reboot only if a case did not leave them clean.

A case that declares Part("NAME") must fail with every prefix before that part, and pass from that part on.
Any other case must always pass. FromPart("NAME") skips the prefixes that lack something the case needs.
If any result differs from these expectations, the exit code is 1.

  o2lab series 'Locking.*'                     all prefixes; prints a table and draws it in index.html
  o2lab series --edges --selection all         every case, only around its part
  o2lab series --at none --at 05 'Membership.*'
  o2lab series --json | jq '.cases'            {"Suite.Name": ["fail", "pass", ...]}

The run directory has matrix.json in addition to the files of `o2lab run`. Each cell has a directory
cases/Suite.Name_PART.)help");
}

int series_command(Args& args) {
  SeriesOptions options;
  options.selection = "standard";  // lab-test does not have a case for every part
  add_run_options(args, options.run);
  add_series_options(args, options);
  if (!args.parse()) return 0;
  load_and_select_cases(options, options.run);
  normalize_run_options(options.run, args.command_line());
  options.run.warnings = warn_of_unused_variables({options.run.flavour}, SeriesUse::applied_to_any_kernel);
  return run_supervised([&](const StopFd& stop) { return run_series(options, stop); });
}

}  // namespace o2lab
