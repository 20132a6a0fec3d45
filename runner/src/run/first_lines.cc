// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/first_lines.h"

#include <fmt/ranges.h>

#include <map>

#include "base/error.h"
#include "base/text/valid_text.h"
#include "caseapi/case_stacks.h"
#include "report/formats/terminal_text.h"
#include "report/text/setup_text.h"
#include "worker/worker.h"

namespace o2lab {

namespace {

/// Removes and returns the kernels or cluster set-ups that the first line of the run header names: those that
/// apply to all cases, or else the most frequent one.
std::vector<std::string> take_entries_for_first_line(std::vector<RunSetupDescription::Line>& lines) {
  std::vector<std::string> out;
  while (!lines.empty() && (out.empty() || lines.front().cases.empty())) {
    out.push_back(to_truncated_line(lines.front().text, 1000));
    lines.erase(lines.begin());
  }
  return out;
}

/// Predicts the kernel and the cluster settings that the results of trials will have.
class TrialPreview {
 public:
  explicit TrialPreview(const RunOptions& options) : options_(options) {}

  CaseResult result_of(const RegisteredCase& one, const Trial& trial) {
    const CaseSpec spec = case_with_trial_overrides(one, trial).spec;
    const Topology topology = topology_of_case(spec, options_.topology);
    CaseResult result = result_without_run(spec);
    result.cluster = cluster_settings(topology, spec.nodes);
    result.flavour = effective_flavour(spec, options_.flavour);
    std::map<int, const KernelBuild*> others;
    for (const auto& [node, name] : kernels_in(spec, topology, options_.flavour))
      others[node] = &kernel(name);
    result.kernel_description = describe(kernel(result.flavour), others);
    return result;
  }

 private:
  const KernelBuild& kernel(const std::string& name) {
    if (!kernels_.contains(name)) kernels_.emplace(name, load_kernel(options_.repository, name));
    return kernels_.at(name);
  }

  const RunOptions& options_;
  std::map<std::string, KernelBuild> kernels_;
};

}  // namespace

std::string format_run_header(const fs::path& run_dir, const RunResult& run) {
  RunSetupDescription lines = describe_run_setup(run);
  const std::vector<std::string> kernels = take_entries_for_first_line(lines.kernels);
  std::string out = fmt::format("o2lab: {}, kernel{} {}, ", run_dir.native(), kernels.size() > 1 ? "s" : "",
                                fmt::join(kernels, " and "));
  for (const std::string& cluster : take_entries_for_first_line(lines.clusters)) out += cluster + ", ";
  out += run.accel + "\n";
  for (const RunSetupDescription::Line& line : lines.kernels)
    out += fmt::format("o2lab: for {}: kernel {}\n", line.cases, to_truncated_line(line.text, 1000));
  for (const RunSetupDescription::Line& line : lines.clusters)
    out += fmt::format("o2lab: for {}: {}\n", line.cases, line.text);
  return out;
}

void print_first_lines(WorkerPool& pool, const RunOptions& options, const std::vector<Trial>& trials,
                       std::FILE* out) {
  RunResult planned;
  planned.kernel = pool.result().kernel;
  planned.accel = pool.result().accel;
  TrialPreview preview(options);
  for (const Trial& trial : trials) {
    try {
      if (const RegisteredCase* one = find_case(trial.test))
        planned.cases.push_back(preview.result_of(*one, trial));
    } catch (const Error&) {
      continue;  // the trial will fail with the same error, and its result reports it
    }
  }
  print_wrapped(out, "{}", format_run_header(pool.run_dir(), planned));
  std::fflush(out);
}

}  // namespace o2lab
