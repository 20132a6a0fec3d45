// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab bench` measures the lab's own performance and compares each metric with its goal.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/text/valid_text.h"
#include "caseapi/topology_file.h"
#include "cli/builds/prepare_run.h"
#include "cli/command.h"
#include "commands/bench/bench_clock.h"
#include "commands/bench/bench_peers.h"
#include "commands/bench/bench_recorders.h"
#include "commands/bench/bench_reset.h"
#include "commands/bench/bench_rounds.h"
#include "commands/bench/bench_scale.h"
#include "kernel/node_builds.h"
#include "report/formats/json.h"
#include "run/run_trials.h"

namespace o2lab {

namespace {

struct BenchOptions {
  std::vector<std::string> selected_benchmarks;  ///< the benchmarks to run; empty for all
  RunOptions run = default_run_options();
  int rounds = 10;
  bool json = false;
};

using Metrics = std::vector<BenchMetric>;

constexpr std::ptrdiff_t kMinCasesForStoredRunMetrics = 10;  // smaller runs give no meaningful totals

/// Returns the newest stored run in which at least kMinCasesForStoredRunMetrics cases ran. The CPU time
/// totals of smaller runs are not meaningful.
std::optional<RunResult> newest_run_with_enough_cases(const fs::path& results) {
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
          }) >= kMinCasesForStoredRunMetrics)
        return result;
    } catch (const Error&) {
      continue;
    }
  }
  return std::nullopt;
}

Metrics metrics_from_stored_run(const fs::path& results) {
  const std::optional<RunResult> run = newest_run_with_enough_cases(results);
  if (!run) {
    BenchMetric metric = runner_cpu_metric({});
    metric.unavailable_reason = fmt::format("no run of {} cases or more in {}: run `make lab-test` first",
                                            kMinCasesForStoredRunMetrics, results.native());
    return {metric};
  }
  Metrics out{runner_cpu_metric(*run)};
  for (BenchMetric& metric : timing_bound_metrics(*run)) out.push_back(std::move(metric));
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
QemuMachineConfig machine_with_node_resources(ManualLab& lab) {
  const Topology topology = find_topology("three-node");
  return {.memory_bytes = topology.memory,
          .vcpus = topology.vcpus,
          .accel = lab.context().accel(),
          .runtime_dir = lab.context().runtime_dir()};
}

/// Returns the number of rounds for slow benchmarks, which is half the usual number.
int rounds_for_slow_benchmark(int rounds) {
  return (rounds + 1) / 2;
}

std::string run_boot_benchmark(ManualLab& lab, const BenchOptions& options, const StopFd& stop,
                               Metrics& metrics) {
  BaselineBootSpec bare;
  bare.kernel = lab.context().kernel(options.run.flavour).boot;
  bare.initrd = load_image(options.run.repository, "default").dir / "bare.cpio";
  bare.machine = machine_with_node_resources(lab);
  BootBenchmark rounds(lab, bare, stop);
  rounds.warm_up();
  measure("round", options.rounds, rounds, metrics);
  return rounds.format_boot_stage_times();
}

std::string run_other_tools_benchmark(ManualLab& lab, const BenchOptions& options, const StopFd& stop,
                                      Metrics& metrics) {
  OtherToolsBenchmark peers(lab, options.run, machine_with_node_resources(lab), stop);
  if (peers.is_any_other_tool_available()) peers.warm_up();
  measure("peers", peers.is_any_other_tool_available() ? rounds_for_slow_benchmark(options.rounds) : 0, peers,
          metrics);
  return {};
}

std::string run_checkpoint_restore_benchmark(ManualLab& lab, const BenchOptions& options, const StopFd&,
                                             Metrics& metrics) {
  CheckpointRestoreBenchmark reset(lab);
  reset.warm_up();
  measure("reset", options.rounds, reset, metrics);
  return {};
}

std::string run_node_scaling_benchmark(ManualLab& lab, const BenchOptions& options, const StopFd&,
                                       Metrics& metrics) {
  NodeScalingBenchmark scale(lab);
  scale.warm_up();
  measure("scale", rounds_for_slow_benchmark(options.rounds), scale, metrics);
  return {};
}

std::string run_idle_skip_benchmark(ManualLab& lab, const BenchOptions& options, const StopFd& stop,
                                    Metrics& metrics) {
  IdleSkipBenchmark clock(lab, options.run, stop);
  clock.warm_up();
  measure("clock", rounds_for_slow_benchmark(options.rounds), clock, metrics);
  return {};
}

std::string run_recording_overhead_benchmark(ManualLab& lab, const BenchOptions& options, const StopFd& stop,
                                             Metrics& metrics) {
  RecordingOverheadBenchmark recorders(lab, stop);
  measure("recorders", rounds_for_slow_benchmark(options.rounds), recorders, metrics);
  return recorders.format_median_times();
}

/// A benchmark that boots nodes. `measure` runs the benchmark and appends its metrics. It returns a text with
/// the median time of each step, or an empty string if the benchmark has no steps.
struct NamedBenchmark {
  const char* name;
  std::string (*measure)(ManualLab&, const BenchOptions&, const StopFd&, Metrics&);
};
constexpr std::array kBenchmarksWithNodes{NamedBenchmark{"boot", run_boot_benchmark},
                                          NamedBenchmark{"peers", run_other_tools_benchmark},
                                          NamedBenchmark{"reset", run_checkpoint_restore_benchmark},
                                          NamedBenchmark{"scale", run_node_scaling_benchmark},
                                          NamedBenchmark{"clock", run_idle_skip_benchmark},
                                          NamedBenchmark{"recorders", run_recording_overhead_benchmark}};
constexpr const char* kStoredRunBenchmarkName = "run";

bool is_benchmark_selected(const BenchOptions& options, const char* part) {
  return options.selected_benchmarks.empty() ||
         std::find(options.selected_benchmarks.begin(), options.selected_benchmarks.end(), part) !=
             options.selected_benchmarks.end();
}

/// Runs the selected benchmarks that need nodes. Boots nothing if none of them is selected.
std::string run_benchmarks_with_nodes(const BenchOptions& given, const StopFd& stop, Metrics& metrics) {
  if (std::none_of(kBenchmarksWithNodes.begin(), kBenchmarksWithNodes.end(),
                   [&](const NamedBenchmark& part) { return is_benchmark_selected(given, part.name); }))
    return {};
  build_for_run(given.run, stop);
  keep_existing_builds();  // all measurements must be of one build
  // The benchmarks write their run directories to a temporary directory, because only the metrics are needed.
  const TemporaryDir scratch(state_dir() / "bench");
  BenchOptions options = given;
  options.run.results_dir = scratch.path();
  ManualLab lab(options.run, stop);
  std::string medians;
  for (const NamedBenchmark& part : kBenchmarksWithNodes)
    if (is_benchmark_selected(options, part.name)) medians += part.measure(lab, options, stop, metrics);
  return medians;
}

}  // namespace

/// Returns the names of the benchmarks, in the order of the result table.
static std::vector<std::string> benchmark_names() {
  std::vector<std::string> out;
  out.reserve(kBenchmarksWithNodes.size() + 1);
  for (const NamedBenchmark& part : kBenchmarksWithNodes) out.emplace_back(part.name);
  out.emplace_back(kStoredRunBenchmarkName);
  return out;
}

static int run_bench(const BenchOptions& options, const StopFd& stop) {
  if (is_benchmark_selected(options, "peers"))
    find_virtme_ng();  // reports a wrong $VNG before anything boots
  try {
    Metrics metrics;
    const std::string medians = run_benchmarks_with_nodes(options, stop, metrics);
    if (is_benchmark_selected(options, kStoredRunBenchmarkName))
      for (BenchMetric& metric : metrics_from_stored_run(options.run.results_dir))
        metrics.push_back(std::move(metric));
    if (options.json)
      fmt::print("{}\n", json_text(bench_json(metrics), 2));
    else
      fmt::print("{}\n{}", format_benchmark_table(metrics), medians);
    const bool all_met = std::all_of(metrics.begin(), metrics.end(),
                                     [](const BenchMetric& metric) { return metric.meets_goal(); });
    return all_met ? 0 : 1;
  } catch (const Error&) {
    if (stop.raised()) return kInterrupted;
    throw;
  }
}

int bench_command(Args& args) {
  BenchOptions options;
  args.add(
          "FIGURES", options.selected_benchmarks,
          "Run only these benchmarks: boot, reset, scale, clock, recorders, peers (comparison with other tools), run (metrics of the newest stored run)")
      .one_of(benchmark_names());
  add_kernel_option(args, options.run.flavour);
  add_accel_option(args, options.run);
  args.add(
          "--rounds", options.rounds,
          "Number of measurements for each metric. The benchmarks recorders, clock, scale and peers take half as many")
      .in_range(1, 1000)
      .shows_default();
  args.add_flag("--json", options.json, "Print JSON");
  args.set_help_footer(
      R"(The peers benchmark compares o2lab with two other tools, using the RAM, CPUs and accelerator of a node:
- virtme-ng, if vng is in PATH or named by VNG. Both tools are timed from start to exit on the same kernel.
  The kernel patched is used if the selected kernel has neither 9p nor virtiofs.
- A plain Debian cloud image, timed until it answers over SSH.
`make bench-peers` builds that image and the kernel patched. A missing tool is not a failure: its row in the
table explains how to install it.

  o2lab bench peers --rounds 4     two measurements for each tool

Exit code: 0 if all goals are met, otherwise 1.)");
  if (!args.parse()) return 0;
  normalize_run_options(options.run, args.command_line());
  options.run.warnings = warn_of_unused_variables({options.run.flavour});
  return run_supervised([&](const StopFd& stop) { return run_bench(options, stop); });
}

}  // namespace o2lab
