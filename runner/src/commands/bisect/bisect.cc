// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab bisect: turns the options or a stored bisection into a request, and builds the kernel of each step.
#include "commands/bisect/bisect.h"

#include <fmt/format.h>

#include <cstdlib>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/pattern.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/prepare_run.h"
#include "cli/cases/case_names.h"
#include "cli/command.h"
#include "cluster/module_swap.h"
#include "commands/bisect/bisect_links.h"
#include "commands/bisect/bisect_strategy.h"
#include "kernel/kernel_request.h"
#include "report/formats/terminal_text.h"
#include "run/run_trials.h"
#include "worker/kvm_choice.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

constexpr const char* kRebuildAdvice = "run the command again";

const RegisteredCase& only_case_matching(const std::string& name) {
  const RegisteredCase* out = nullptr;
  for (const RegisteredCase& one : all_cases()) {
    if (!wildcard_matches(name, one.full_name())) continue;
    if (out != nullptr)
      fail(ErrorKind::input, "{}: more than one case matches: name exactly one case to bisect", name);
    out = &one;
  }
  if (out == nullptr) reject_unmatched_pattern(name);
  return *out;
}

BisectRequest new_bisect_request(const BisectOptions& options, const RegisteredCase& one,
                                 const std::string& kernel, const BisectSteps& series_steps) {
  BisectRequest request;
  request.case_name = one.full_name();
  request.kernel = kernel;
  request.topology = options.run.topology;
  if (const std::string& source = kernel_request().source; !source.empty())
    request.source = fs::exists(source) ? fs::absolute(source).native() : source;  // a path or a version
  request.series = series_steps.series();
  request.patches_hash = series_steps.patches_hash();
  request.searches_for_fix = options.search_target == "fix";
  request.only_at_part_ends = options.only_at_part_ends;
  request.required_confidence = options.required_confidence;
  request.background_failure_rate = options.background_failure_rate;
  request.max_passes_at_bad_end = options.max_passes_at_bad_end;
  request.symptom = options.symptom;
  request.seed = options.run.seed;
  request.accel_and_clock = requested_accel_and_clock(options.run);
  const auto end = [&](const std::string& name, size_t otherwise) {
    return name.empty() ? otherwise : series_steps.find_step(name);
  };
  request.min_patches = end(request.searches_for_fix ? options.bad_end : options.good_end, 0);
  request.max_patches =
      end(request.searches_for_fix ? options.good_end : options.bad_end, series_steps.size());
  if (request.min_patches >= request.max_patches)
    fail(ErrorKind::input, "{} is not before {}: {}", series_steps.step_name(request.min_patches),
         series_steps.step_name(request.max_patches),
         request.searches_for_fix ? "with --find fix, --bad must be earlier in the series than --good"
                                  : "--good must be earlier in the series than --bad");
  return request;
}

int run_bisect_trials(BisectStrategy& strategy, const BisectRequest& request, RunOptions options,
                      const StopFd& stop) {
  const StepKernel* first = strategy.build_first_kernel();
  if (first == nullptr) {  // a resumed bisection was already complete, or no step can be tested
    std::string result_line;
    const Strategy::Conclusion conclusion = strategy.conclude_search(result_line);
    if (!conclusion.remark.empty()) print_remark("{}", conclusion.remark);
    return stop.raised() ? kInterrupted : conclusion.code.value_or(1);
  }
  // Otherwise a case would omit the step that shows the missing fix, and pass at the bad end.
  if (const StepKernel* good = request.searches_for_fix ? strategy.build_good_end() : nullptr) {
    const auto modules = load_module_prefixes(KernelRef(good->build).dir(options.repository), kRebuildAdvice)
                             .at(static_cast<size_t>(good->prefix));
    options.known_bugs.reference = read_kernel(modules.dir, modules.flavour, kRebuildAdvice);
  }
  options.flavour = first->build;
  options.topology = request.topology;
  options.seed = request.seed;
  options.max_shrink_tries = 0;
  return run_trials(strategy, options, {}, stop);
}

}  // namespace

int run_bisect(const BisectOptions& options, const StopFd& stop) {
  if (options.resume_dir.empty() && options.patterns.size() != 1)
    fail(ErrorKind::input, "o2lab bisect CASE: name exactly one case to bisect");
  RunOptions run = options.run;
  run.run_id = new_run_id();
  const fs::path run_dir = run.results_dir / run.run_id;

  std::optional<BisectRecord> record;
  if (!options.resume_dir.empty()) {
    record = BisectRecord::read(options.resume_dir);
    apply_accel_and_clock(run, record->request().accel_and_clock);
  }
  prepare_host(run, stop);
  const RegisteredCase& one =
      only_case_matching(record ? record->request().case_name : options.patterns.front());
  const std::string series = record ? record->request().series : options.series;
  const std::string kernel =
      record ? record->request().kernel
             : kernel_for_case(run, one.spec, effective_flavour(one.spec, run.flavour), stop);
  kernel_request().reject_unused_config({record ? kernel : effective_flavour(one.spec, run.flavour)});
  if (!record) run.warnings = warn_of_unused_variables({kernel}, SeriesUse::applied_to_any_kernel);
  const KernelBuilder builder(run.repository, stop,
                              record ? std::optional(record->request().source) : std::nullopt);
  BisectSteps series_steps = BisectSteps::read(builder, series, kernel);
  BisectKernelSymlinks links(run.repository);
  if (record) {
    if (!series_steps.matches_patches_hash(record->request().patches_hash))
      fail(ErrorKind::input,
           "{}: cannot be resumed, because the patches of {} have changed: start a new bisection",
           options.resume_dir, series);
    record->set_run_dir(run_dir);
  } else {
    record.emplace(run_dir, new_bisect_request(options, one, kernel, series_steps));
  }
  const BisectRequest request = record->request();
  series_steps.drop_patches_after(request.max_patches);
  if (!one.spec.kernels.empty())
    fail(ErrorKind::input, "{}: cannot be bisected, because it runs different kernels on its nodes",
         request.case_name);
  require_image(run, request.topology, one.spec, stop);

  fs::create_directories(run_dir);
  // Update the link `latest` now, because the user may interrupt the builds before any node runs.
  update_latest_run_link(run.results_dir, run_dir.filename());
  record->log(fmt::format(
      "{}: searching for the {} from {} to {}, with {:.4g} % confidence; {}", request.case_name,
      request.searches_for_fix ? "fix" : "defect", series_steps.step_name(request.min_patches),
      series_steps.step_name(request.max_patches), 100 * request.required_confidence, run_dir.native()));
  const auto build_step = [&](size_t patches, std::FILE* progress) {
    const KernelRef link = links.add_link_for_step(std::to_string(patches));
    builder.build_first_patches(kernel, series_steps.patches(), patches, run_dir / "bisect", link, progress);
    const KernelRef build = link.with_prefixes();
    const auto prefixes = load_module_prefixes(build.dir(run.repository), kRebuildAdvice);
    return StepKernel{
        KernelRef(kernel).with_variant(fs::path(series_steps.last_patch_name(patches)).stem()).name(),
        build.name(), prefixes.at(patches == 0 ? 0 : 1).number == 0 ? 0 : 1};
  };
  BisectStrategy strategy(one, series_steps, std::move(*record), build_step, options.run, run_dir, stop);
  return run_bisect_trials(strategy, request, run, stop);
}

}  // namespace o2lab
