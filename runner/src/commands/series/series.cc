// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab series: parses the options, builds the modules of every prefix of the series, and runs the cases.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/error.h"
#include "cli/gtest_flags.h"
#include "cli/make_ready.h"
#include "commands/series/series_strategy.h"
#include "kernel/kernel_builder.h"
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
        load_prefixes(dir, "run `kernel-config/build.sh --prefixes` with KERNEL=" + flavour);
    if (first.empty()) first = prefixes;
    if (prefixes.size() != first.size())
      fail(ErrorKind::environment, "{}: {} prefixes, the other kernels have {}: was the series changed?",
           dir.native(), prefixes.size(), first.size());
  }
  return first;
}

}  // namespace

static int run_series(const SeriesOptions& options, const StopFd& stop) {
  refuse_gtest_choice("o2lab series");
  refuse_unknown(options.patterns);
  Rounds::Cases cases = wanted_cases(options);
  // A case that chooses the kernels of its nodes says nothing about the prefixes.
  std::erase_if(cases, [](const RegisteredCase* one) { return !one->spec.kernels.empty(); });
  std::set<std::string> flavours;
  for (const RegisteredCase* one : cases) flavours.insert(flavour_in(one->spec, options.run.flavour));

  const fs::path& repository = options.run.repository;
  const KernelBuilder builder(repository, stop);
  check_part_names(options.at, builder.list_parts(options.series));
  make_ready(options.run, stop);
  const TimePoint started = Clock::now();
  for (const std::string& flavour : flavours)
    builder.build_prefixes(flavour, options.series, options.progress_stream());
  const std::vector<ModulePrefix> prefixes = load_common_prefixes(repository, flavours);
  std::map<std::string, KernelBuild> builds;
  for (const std::string& flavour : flavours)
    builds[flavour] = load_kernel(repository, KernelRef(flavour).with_prefixes().name());
  fmt::print(options.progress_stream(), "o2lab: modules of {} prefixes for {} in {}\n", prefixes.size(),
             fmt::join(flavours, ", "), human(Clock::now() - started));

  SeriesStrategy strategy(options, cases, prefixes, std::move(builds));
  RunOptions run_options = options.run;
  run_options.shrink = 0;
  run_options.flavour =
      KernelRef(flavours.contains(options.run.flavour) ? options.run.flavour : *flavours.begin())
          .with_prefixes()
          .name();
  return run_trials(strategy, run_options, {.workers = options.jobs}, stop);
}

static void add_series_options(Args& args, SeriesOptions& options) {
  args.add("PATTERN", options.patterns, "Names, * and ? allowed, e.g. 'Locking.*'; default: the selection");
  args.add("--selection", options.selection, "lab-test; all: every case")
      .one_of({"lab-test", "all"})
      .shows_default();
  args.add("--series", options.series,
           "Series file, or folder that holds one; default: SERIES, else kernel-config/patches/series");
  args.add("--at", options.at, "Only after these parts (\"none\": before the first); may be repeated")
      .repeatable();
  args.flag(
      "--edges", options.edges,
      "Only where a case should change, and after the last part: quick, and enough while one patch is being worked on");
  args.add("--jobs", options.jobs, "Run N cases side by side, each with nodes of its own")
      .from(1, 16)
      .shows_default();
  args.flag("--fresh", options.fresh, "Boot the nodes anew for every cell instead of swapping modules");
  args.add("--seed", options.run.seed, "Seed of everything random; default: from the clock");
  args.flag("--json", options.json, "The matrix on stdout; everything else goes to stderr");
  args.footer(
      "The series file groups patches into parts by lines \"# part NAME: TITLE\"; without such lines each\n"
      "patch is a part. A prefix is the series up to the end of a part; the first one, \"none\", is the source\n"
      "without a patch. For every prefix the modules are built (not the kernel: all prefixes share one), put\n"
      "into the running nodes after the ones before are out, and their build ids are compared with what was\n"
      "built; then the case runs. Nodes are booted again only where a case left something in them.\n"
      "\n"
      "A case declares Part(\"NAME\") when it is meant for that part: it must be red at every prefix before,\n"
      "and green from there on. A case without it must be green everywhere; FromPart(\"NAME\") leaves out the\n"
      "prefixes that lack what the case needs. Anything else is an error: exit 1.\n"
      "\n"
      "  o2lab series 'Locking.*'                     all prefixes, a table, index.html with a picture of it\n"
      "  o2lab series --edges --selection all         every case, only around its part\n"
      "  o2lab series --at none --at 05 'Membership.*'\n"
      "  o2lab series --json | jq '.cases'            {\"Suite.Name\": [\"fail\", \"pass\", ...]}\n"
      "\n"
      "The run directory holds matrix.json beside the files of o2lab run; every cell has its folder\n"
      "cases/Suite.Name_PART.");
}

int series_command(Args& args) {
  SeriesOptions options;
  add_run_options(args, options.run);
  add_series_options(args, options);
  if (!args.parse()) return 0;
  choose_cases(options, options.run);
  settle(options.run, args.line());
  return supervised([&](const StopFd& stop) { return run_series(options, stop); });
}

}  // namespace o2lab
