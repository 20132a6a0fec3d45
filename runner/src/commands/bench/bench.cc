// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab bench` measures the lab's own performance and compares each metric with its goal.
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
  std::vector<std::string> parts;  ///< the benchmarks to run; empty for all
  RunOptions run = default_run_options();
  int rounds = 10;
  bool json = false;
};

using Metrics = std::vector<BenchMetric>;

constexpr std::ptrdiff_t kMinCasesPerRun = 10;  // smaller runs give no meaningful totals

/// Returns the newest stored run in which at least kMinCasesForStoredRunMetrics cases ran. The CPU time
/// totals of smaller runs are not meaningful.
std::optional<RunResult> newest_large_run(const fs::path& results) {
  std::vector<fs::path> runs;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(results, error))
    if (entry.is_directory() && !entry.is_symlink()) runs.push_back(entry.path());
  // Run directories are named after their start time in UTC, so the names sort by age.
  std::sort(runs.rbegin(), runs.rend());
  for (const fs::path& run : runs) {
    try {
      RunResult result = read_results(run);
      if (std::count_if(result.cases.begin(), result.cases.end(), [](const CaseResult& one) {
            return one.verdict != Verdict::skip;
          }) >= kMinCasesPerRun)
        return result;
    } catch (const Error&) {
      continue;
    }
  }
  return std::nullopt;
}

Metrics metrics_from_stored_run(const fs::path& results) {
  const std::optional<RunResult> run = newest_large_run(results);
  if (!run) {
    BenchMetric metric = runner_cpu_metric({});
    metric.missing = fmt::format("no run of {} cases or more in {}: run `make lab-test` first",
                                 kMinCasesPerRun, results.native());
    return {metric};
  }
  Metrics out{runner_cpu_metric(*run)};
  for (BenchMetric& metric : bound_metrics(*run)) out.push_back(std::move(metric));
  fmt::print(stderr,
             "o2lab: the metrics for CPU overhead and timing bounds are computed from the stored run {}\n",
             run->id);
  return out;
}

/// Runs `rounds` rounds of a benchmark, prints the result of each, and appends the metrics to `all_metrics`.
template <class Benchmark>
void measure(const char* label, int rounds, Benchmark& benchmark, Metrics& all_metrics) {
  for (int round = 1; round <= rounds; ++round)
    fmt::print(stderr, "o2lab: {} {} of {}: {}\n", label, round, rounds, benchmark.run_round());
  for (BenchMetric& metric : benchmark.metrics()) all_metrics.push_back(std::move(metric));
}

/// Returns a QEMU configuration with the memory, CPU count and accelerator of a lab node. All baseline
/// machines use this configuration, so that their boot times are comparable with a node's.
PlainMachine node_sized_machine(ManualLab& lab) {
  const Topology topology = find_topology("three-node");
  return {.memory = topology.memory,
          .vcpus = topology.vcpus,
          .accel = lab.context().accel(),
          .runtime_dir = lab.context().runtime_dir()};
}

/// Returns the number of rounds for slow benchmarks, which is half the usual number.
int slow_rounds(int rounds) {
  return (rounds + 1) / 2;
}

std::string bench_boot(ManualLab& lab, const BenchOptions& options, const StopFd& stop, Metrics& metrics) {
  BareSpec bare;
  bare.kernel = lab.context().kernel(options.run.flavour).boot;
  bare.initrd = load_image(options.run.repository, "default").dir / "bare.cpio";
  bare.machine = node_sized_machine(lab);
  BenchBootRounds rounds(lab, bare, stop);
  rounds.warm_up();
  measure("round", options.rounds, rounds, metrics);
  return rounds.stages();
}

std::string bench_peers(ManualLab& lab, const BenchOptions& options, const StopFd& stop, Metrics& metrics) {
  BenchPeers peers(lab, options.run, node_sized_machine(lab), stop);
  if (peers.has_any_peer()) peers.warm_up();
  measure("peers", peers.has_any_peer() ? slow_rounds(options.rounds) : 0, peers, metrics);
  return {};
}

std::string bench_reset(ManualLab& lab, const BenchOptions& options, const StopFd&, Metrics& metrics) {
  BenchReset reset(lab);
  reset.warm_up();
  measure("reset", options.rounds, reset, metrics);
  return {};
}

std::string bench_scale(ManualLab& lab, const BenchOptions& options, const StopFd&, Metrics& metrics) {
  BenchScale scale(lab);
  scale.warm_up();
  measure("scale", slow_rounds(options.rounds), scale, metrics);
  return {};
}

std::string bench_clock(ManualLab& lab, const BenchOptions& options, const StopFd& stop, Metrics& metrics) {
  BenchClock clock(lab, options.run, stop);
  clock.warm_up();
  measure("clock", slow_rounds(options.rounds), clock, metrics);
  return {};
}

std::string bench_recorders(ManualLab& lab, const BenchOptions& options, const StopFd& stop,
                            Metrics& metrics) {
  BenchRecorders recorders(lab, stop);
  measure("recorders", slow_rounds(options.rounds), recorders, metrics);
  return recorders.medians();
}

/// A benchmark that boots nodes. `measure` runs the benchmark and appends its metrics. It returns a text with
/// the median time of each step, or an empty string if the benchmark has no steps.
struct BenchPart {
  const char* name;
  std::string (*measure)(ManualLab&, const BenchOptions&, const StopFd&, Metrics&);
};
constexpr std::array kParts{BenchPart{"boot", bench_boot},   BenchPart{"peers", bench_peers},
                            BenchPart{"reset", bench_reset}, BenchPart{"scale", bench_scale},
                            BenchPart{"clock", bench_clock}, BenchPart{"recorders", bench_recorders}};
constexpr const char* kStoredRunPart = "run";

bool is_part_selected(const BenchOptions& options, const char* part) {
  return options.parts.empty() ||
         std::find(options.parts.begin(), options.parts.end(), part) != options.parts.end();
}

/// Runs the selected benchmarks that need nodes. Boots nothing if none of them is selected.
std::string boot_and_measure(const BenchOptions& given, const StopFd& stop, Metrics& metrics) {
  if (std::none_of(kParts.begin(), kParts.end(),
                   [&](const BenchPart& part) { return is_part_selected(given, part.name); }))
    return {};
  build_for_run(given.run, stop);
  ensure_kernel_built(given.run.repository, given.run.flavour, stop, stderr);
  // The benchmarks write their run directories to a temporary directory, because only the metrics are needed.
  const TemporaryDir scratch(state_dir() / "bench");
  BenchOptions options = given;
  options.run.results = scratch.path();
  ManualLab lab(options.run, stop);
  std::string medians;
  for (const BenchPart& part : kParts)
    if (is_part_selected(options, part.name)) medians += part.measure(lab, options, stop, metrics);
  return medians;
}

}  // namespace

/// Returns the names of the benchmarks, in the order of the result table.
static std::vector<std::string> bench_parts() {
  std::vector<std::string> out;
  out.reserve(kParts.size() + 1);
  for (const BenchPart& part : kParts) out.emplace_back(part.name);
  out.emplace_back(kStoredRunPart);
  return out;
}

static int run_bench(const BenchOptions& options, const StopFd& stop) {
  if (is_part_selected(options, "peers")) find_vng();  // reports a wrong $VNG before anything boots
  try {
    Metrics metrics;
    const std::string medians = boot_and_measure(options, stop, metrics);
    if (is_part_selected(options, kStoredRunPart))
      for (BenchMetric& metric : metrics_from_stored_run(options.run.results))
        metrics.push_back(std::move(metric));
    if (options.json)
      fmt::print("{}\n", json_text(bench_json(metrics), 2));
    else
      fmt::print("{}\n{}", bench_table(metrics), medians);
    const bool all_met =
        std::all_of(metrics.begin(), metrics.end(), [](const BenchMetric& metric) { return metric.ok(); });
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
          "Run only these benchmarks: boot, reset, scale, clock, recorders, peers (comparison with other tools), run (metrics of the newest stored run)")
      .one_of(bench_parts());
  args.add("--kernel", options.run.flavour, "Kernel flavour").shows_default();
  add_accel_option(args, options.run);
  args.add(
          "--rounds", options.rounds,
          "Number of measurements for each metric. The benchmarks recorders, clock, scale and peers take half as many")
      .from(1, 1000)
      .shows_default();
  args.flag("--json", options.json, "Print JSON");
  args.footer(
      R"(The peers benchmark compares o2lab with two other tools, using the RAM, CPUs and accelerator of a node:
- virtme-ng, if vng is in PATH or named by VNG. Both tools are timed from start to exit on the same kernel.
  The stock kernel is used if the selected kernel has neither 9p nor virtiofs.
- A plain Debian cloud image, timed until it answers over SSH.
`make bench-peers` builds that image and the stock kernel. A missing tool is not a failure: its row in the
table explains how to install it.

  o2lab bench peers --rounds 4     two measurements for each tool

Exit code: 0 if all goals are met, otherwise 1.)");
  if (!args.parse()) return 0;
  settle(options.run, args.line());
  return supervised([&](const StopFd& stop) { return run_bench(options, stop); });
}

}  // namespace o2lab
