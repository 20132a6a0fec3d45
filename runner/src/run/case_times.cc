// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/case_times.h"

#include <algorithm>
#include <functional>

#include "base/error.h"
#include "base/strings.h"
#include "base/user_text.h"
#include "caseapi/case_stacks.h"
#include "report/json.h"
#include "vm/node_clock.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

/// Returns the recent runs on the same topology, newest first. Other timeouts give other lab times.
std::vector<RunResult> recent_runs_like(const RunOptions& options) {
  std::vector<RunResult> runs;
  for (const fs::path& dir : recent_run_dirs(options.results_dir)) {
    try {
      RunResult run = read_results(dir);
      if (run.topology == stored_topology_name(options.topology)) runs.push_back(std::move(run));
    } catch (const Error&) {
      continue;  // the run has not finished
    }
  }
  for (RunResult& run : runs)
    std::erase_if(run.cases, [&](const CaseResult& one) { return one.flavour != options.flavour; });
  return runs;
}

bool used_kvm(const RunResult& run, const CaseResult& result) {
  return run.accel == name_of(Accel::kvm) || result.facts.contains(kUsedKvmMetric);
}

}  // namespace

double CaseTimes::seconds_with_tcg() const {
  return cpu_seconds + seconds_with_kvm() / ClockSpeed::kMaxSpeed;
}

double CaseTimes::seconds_with_kvm() const {
  return std::max(0.0, lab_seconds - cpu_seconds);
}

CaseTimesByName read_case_times(const fs::path& repository) {
  const fs::path file = repository / "cases/times.tsv";
  CaseTimesByName out;
  if (std::error_code error; !fs::exists(file, error)) return out;
  int number = 0;
  for (const std::string& line : split_lines(read_user_text_file(file))) {
    ++number;
    std::vector<std::string> words = split_words(line);
    if (words.empty() || words[0].starts_with('#')) continue;
    const bool has_all_columns = words.size() == 4;
    words.resize(4);
    const CaseTimes times{parse_number<int>(words[1]).value_or(-1),
                          parse_number<double>(words[2]).value_or(-1),
                          parse_number<double>(words[3]).value_or(-1)};
    const auto is_time = [](double seconds) { return seconds >= 0 && seconds < 1e7; };
    if (!has_all_columns || times.nodes < 0 || !is_time(times.lab_seconds) || !is_time(times.cpu_seconds))
      fail(ErrorKind::input, "{}:{}: expected CASE NODES LAB_SECONDS CPU_SECONDS: correct or remove the line",
           file.native(), number);
    out[words[0]] = times;
  }
  return out;
}

std::vector<fs::path> recent_run_dirs(const fs::path& results) {
  std::vector<fs::path> runs;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(results, error))
    if (entry.is_directory() && !entry.is_symlink()) runs.push_back(entry.path());
  for (const std::string& run : split_lines(read_file_or_empty(results / "earlier-runs")))
    runs.push_back(results / run);
  // Run directories are named after their start time in UTC, so the names sort by age.
  std::ranges::sort(runs, std::greater(), [](const fs::path& run) { return run.filename(); });
  // Without this limit, o2lab could read all stored runs at every start.
  constexpr size_t kMaxRuns = 40;
  if (runs.size() > kMaxRuns) runs.resize(kMaxRuns);
  return runs;
}

CaseTimesByName times_measured_in(const std::vector<RunResult>& runs) {
  CaseTimesByName times;
  for (const RunResult& run : runs)
    for (const CaseResult& one : run.cases) {
      const auto cpu = one.facts.find("node_cpu_seconds");
      if (one.verdict == Verdict::pass && cpu != one.facts.end() && !used_kvm(run, one))
        times.emplace(one.full_name(), CaseTimes{one.nodes, to_seconds(one.duration()), cpu->second});
    }
  return times;
}

std::set<std::string> cases_faster_with_kvm(const CaseTimesByName& times,
                                            const std::vector<RunResult>& runs) {
  std::map<std::string, double> measured_with_kvm;
  for (const RunResult& run : runs)
    for (const CaseResult& one : run.cases)
      if (one.verdict == Verdict::pass && used_kvm(run, one))
        measured_with_kvm.emplace(one.full_name(), to_seconds(one.duration()));
  std::set<std::string> out;
  for (const auto& [name, one] : times) {
    const auto measured = measured_with_kvm.find(name);
    const double with_kvm =
        std::max(one.seconds_with_kvm(), measured == measured_with_kvm.end() ? 0 : measured->second);
    if (with_kvm < one.seconds_with_tcg()) out.insert(name);
  }
  return out;
}

void choose_accelerators(RunOptions& options) {
  options.probed_accel = resolve(options.accel);
  if (options.accel != Accel::automatic || options.probed_accel->accel != Accel::kvm || options.clock ||
      default_clock_speed(Accel::tcg, options.libvirt_uri).is_real_time())
    return;
  const std::vector<RunResult> runs = recent_runs_like(options);
  CaseTimesByName preferred = times_measured_in(runs), fallback = read_case_times(options.repository);
  // Where the table applies, it keeps the choice independent of the load on the host.
  if (options.flavour == "stock" && stored_topology_name(options.topology) == kKernelDefaultsTopology)
    preferred.swap(fallback);
  preferred.merge(fallback);
  options.kvm_cases = cases_faster_with_kvm(preferred, runs);
}

}  // namespace o2lab
