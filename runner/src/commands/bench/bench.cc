// SPDX-License-Identifier: GPL-2.0-or-later
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "base/error.h"
#include "base/paths.h"
#include "base/temporary_dir.h"
#include "base/valid_text.h"
#include "cli/command.h"
#include "cli/make_ready.h"
#include "commands/bench/bench_clock.h"
#include "commands/bench/bench_peers.h"
#include "commands/bench/bench_recorders.h"
#include "commands/bench/bench_reset.h"
#include "commands/bench/bench_rounds.h"
#include "commands/bench/bench_scale.h"
#include "report/json.h"
#include "run/kernel_choice.h"
#include "run/run_trials.h"
#include "stack/topology_file.h"

namespace o2lab {

namespace {

struct BenchOptions {
  std::vector<std::string> parts;  ///< empty: all
  RunOptions run = default_run_options();
  int rounds = 10;
  bool json = false;
};

using Figures = std::vector<BenchFigure>;

constexpr std::ptrdiff_t kWholeRun = 10;  // minimum number of cases; smaller runs do not count

/// Returns the newest stored run with enough cases for meaningful totals.
std::optional<RunResult> newest_whole_run(const fs::path& results) {
  std::vector<fs::path> runs;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(results, error))
    if (entry.is_directory() && !entry.is_symlink()) runs.push_back(entry.path());
  // Run directories are named by their UTC start, so the names sort by age.
  std::sort(runs.rbegin(), runs.rend());
  for (const fs::path& run : runs) {
    try {
      RunResult result = read_results(run);
      if (std::count_if(result.cases.begin(), result.cases.end(),
                        [](const CaseResult& one) { return one.verdict != Verdict::skip; }) >= kWholeRun)
        return result;
    } catch (const Error&) {
      continue;
    }
  }
  return std::nullopt;
}

Figures stored_figures(const fs::path& results) {
  const std::optional<RunResult> run = newest_whole_run(results);
  if (!run) {
    BenchFigure figure = runner_cpu_figure({});
    figure.missing = fmt::format("no run of {} cases or more in {}: run `make lab-test` first", kWholeRun,
                                 results.native());
    return {figure};
  }
  Figures out{runner_cpu_figure(*run)};
  for (BenchFigure& figure : bound_figures(*run)) out.push_back(std::move(figure));
  fmt::print(stderr, "o2lab: CPU time and bounds are those of run {}\n", run->id);
  return out;
}

/// Runs `rounds` rounds of a measurement, prints the result of each, and adds the figures.
template <class Measured>
void measure(const char* what, int rounds, Measured& of, Figures& figures) {
  for (int round = 1; round <= rounds; ++round)
    fmt::print(stderr, "o2lab: {} {} of {}: {}\n", what, round, rounds, of.round());
  for (BenchFigure& figure : of.figures()) figures.push_back(std::move(figure));
}

/// Returns machine settings like those of a node, for all boots of the bench.
PlainMachine machine_of_a_node(ManualLab& lab) {
  const Topology topology = find_topology("three-node");
  return {.memory = topology.memory,
          .vcpus = topology.vcpus,
          .accel = lab.context().accel(),
          .runtime_dir = lab.context().runtime_dir()};
}

/// Number of rounds for slow measurements: half as many.
int pairs_of(int rounds) {
  return (rounds + 1) / 2;
}

std::string bench_boot(ManualLab& lab, const BenchOptions& options, const StopFd& stop, Figures& figures) {
  BareSpec bare;
  bare.kernel = lab.context().kernel(options.run.flavour).boot;
  bare.initrd = load_image(options.run.repository, "default").dir / "bare.cpio";
  bare.machine = machine_of_a_node(lab);
  BenchRounds rounds(lab, bare, stop);
  rounds.warm_up();
  measure("round", options.rounds, rounds, figures);
  return rounds.stages();
}

std::string bench_peers(ManualLab& lab, const BenchOptions& options, const StopFd& stop, Figures& figures) {
  BenchPeers peers(lab, options.run, machine_of_a_node(lab), stop);
  if (peers.any()) peers.warm_up();
  measure("peers", peers.any() ? pairs_of(options.rounds) : 0, peers, figures);
  return {};
}

std::string bench_reset(ManualLab& lab, const BenchOptions& options, const StopFd&, Figures& figures) {
  BenchReset reset(lab);
  reset.warm_up();
  measure("reset", options.rounds, reset, figures);
  return {};
}

std::string bench_scale(ManualLab& lab, const BenchOptions& options, const StopFd&, Figures& figures) {
  BenchScale scale(lab);
  scale.warm_up();
  measure("scale", pairs_of(options.rounds), scale, figures);
  return {};
}

std::string bench_clock(ManualLab& lab, const BenchOptions& options, const StopFd& stop, Figures& figures) {
  BenchClock clock(lab, options.run, stop);
  clock.warm_up();
  measure("clock", pairs_of(options.rounds), clock, figures);
  return {};
}

std::string bench_recorders(ManualLab& lab, const BenchOptions& options, const StopFd& stop,
                            Figures& figures) {
  BenchRecorders recorders(lab, stop);
  measure("recorders", pairs_of(options.rounds), recorders, figures);
  return recorders.medians();
}

/// A measurement that boots nodes. `measure` returns medians of single steps, as text for the user.
struct BenchPart {
  const char* name;
  std::string (*measure)(ManualLab&, const BenchOptions&, const StopFd&, Figures&);
};
constexpr std::array kParts{BenchPart{"boot", bench_boot},   BenchPart{"peers", bench_peers},
                            BenchPart{"reset", bench_reset}, BenchPart{"scale", bench_scale},
                            BenchPart{"clock", bench_clock}, BenchPart{"recorders", bench_recorders}};
constexpr const char* kOfRun = "run";

bool wanted(const BenchOptions& options, const char* part) {
  return options.parts.empty() ||
         std::find(options.parts.begin(), options.parts.end(), part) != options.parts.end();
}

/// Boots nothing if none of these measurements is wanted.
std::string boot_and_measure(const BenchOptions& given, const StopFd& stop, Figures& figures) {
  if (std::none_of(kParts.begin(), kParts.end(),
                   [&](const BenchPart& part) { return wanted(given, part.name); }))
    return {};
  build_for_run(given.run, stop);
  ensure_kernel_built(given.run.repository, given.run.flavour, stop, stderr);
  // The run directories of the bench are not kept.
  const TemporaryDir scratch(state_dir() / "bench");
  BenchOptions options = given;
  options.run.results = scratch.path();
  ManualLab lab(options.run, stop);
  std::string medians;
  for (const BenchPart& part : kParts)
    if (wanted(options, part.name)) medians += part.measure(lab, options, stop, figures);
  return medians;
}

}  // namespace

/// Names of the groups of figures, in the order of the table.
static std::vector<std::string> bench_parts() {
  std::vector<std::string> out;
  out.reserve(kParts.size() + 1);
  for (const BenchPart& part : kParts) out.emplace_back(part.name);
  out.emplace_back(kOfRun);
  return out;
}

static int run_bench(const BenchOptions& options, const StopFd& stop) {
  if (wanted(options, "peers")) find_vng();  // reports a wrong $VNG before anything boots
  try {
    Figures figures;
    const std::string medians = boot_and_measure(options, stop, figures);
    if (wanted(options, kOfRun))
      for (BenchFigure& figure : stored_figures(options.run.results)) figures.push_back(std::move(figure));
    if (options.json)
      fmt::print("{}\n", json_text(bench_json(figures), 2));
    else
      fmt::print("{}\n{}", bench_table(figures), medians);
    const bool all_met =
        std::all_of(figures.begin(), figures.end(), [](const BenchFigure& figure) { return figure.ok(); });
    return all_met ? 0 : 1;
  } catch (const Error&) {
    if (stop.raised()) return kInterrupted;
    throw;
  }
}

int bench_command(Args& args) {
  BenchOptions options;
  args.add(
          "FIGURES", options.parts,
          "Only these: boot, reset, scale, clock, recorders, peers (other programs), run (the newest stored run)")
      .one_of(bench_parts());
  args.add("--kernel", options.run.flavour, "Kernel flavour").shows_default();
  add_accel_option(args, options.run);
  args.add("--rounds", options.rounds,
           "Measurements of each figure; half as many of the recorders, the clock, sixteen nodes and peers")
      .from(1, 1000)
      .shows_default();
  args.flag("--json", options.json, "Machine-readable");
  args.footer(
      "Peers run on the RAM, CPUs and accelerator of a node: virtme-ng, where PATH or VNG has its vng,\n"
      "whole processes on one kernel (stock where the bench's has neither 9p nor virtiofs); and a plain\n"
      "Debian as clouds have it, until it answers over SSH. `make bench-peers` makes that image and that\n"
      "kernel. A peer that is not here is no failure: its line says how to have it.\n"
      "\n"
      "  o2lab bench peers --rounds 4     two of each\n"
      "\n"
      "Exit: 0 all goals met, 1 one is not.");
  if (!args.parse()) return 0;
  settle(options.run, args.line());
  return supervised([&](const StopFd& stop) { return run_bench(options, stop); });
}

}  // namespace o2lab
