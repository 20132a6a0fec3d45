// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab run --baseline: builds both kernels, selects the cases that can run on both, and compares them.
#include <fmt/format.h>

#include "base/error.h"
#include "base/files/installed.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/prepare_run.h"
#include "cli/cases/selection.h"
#include "cli/gtest_flags.h"
#include "commands/run/against_strategy.h"
#include "commands/run/run.h"
#include "kernel/kernel_request.h"
#include "report/formats/terminal_text.h"
#include "run/kernel_choice.h"
#include "run/run_trials.h"

namespace o2lab {

namespace {

/// Returns the selected cases that can run on both kernels, and reports the others.
Rounds::Cases comparable_cases(const RunArguments& options) {
  Rounds::Cases cases;
  for (const RegisteredCase* one : cases_selected_by(options)) {
    std::string reason = missing_image_reason(options.run, one->spec);
    for (const std::string& kernel : {options.run.flavour, options.against}) {
      if (reason.empty()) reason = unsuitable_kernel_reason(options.run.repository, kernel, one->spec);
      if (reason.empty()) reason = unmet_requirement_reason(options.run, one->spec, kernel);
    }
    if (reason.empty())
      cases.push_back(one);
    else
      print_wrapped(stdout, "o2lab: {} is skipped: {}\n", one->full_name(), reason);
  }
  if (cases.empty())
    fail(ErrorKind::input, "none of the selected cases can run on both {} and {}",
         kernel_name_for_users(options.run.flavour), kernel_name_for_users(options.against));
  return cases;
}

}  // namespace

int run_against(const RunArguments& given, const StopFd& stop) {
  RunArguments options = given;
  reject_gtest_selection("--baseline");
  if (!options.expected.empty())
    fail(ErrorKind::input, "--known-failures has no effect together with --baseline: omit it");
  reject_unknown_patterns(options.patterns);
  AcceptedCosts accepted_costs(options.run.repository);
  kernel_request().reject_unused_config({options.run.flavour, options.against});
  for (std::string* kernel : {&options.run.flavour, &options.against})
    *kernel = common_kernel_for_cases(options.run, cases_selected_by(options), *kernel, stop);
  check_host_for_run(options.run);
  // Bad input in the second kernel is reported before the builds for the cases.
  for (const std::string& kernel : {options.run.flavour, options.against})
    ensure_kernel_built(options.run.repository, kernel, stop, stderr);
  // Two runs of one build measure the noise, so this is no error.
  if (std::error_code ignored;
      fs::equivalent(load_kernel(options.run.repository, options.run.flavour).dir,
                     load_kernel(options.run.repository, options.against).dir, ignored))
    options.run.warnings.push_back(
        fmt::format("--baseline: {} and {} are the same build, so no change is tested",
                    kernel_name_for_users(options.run.flavour), kernel_name_for_users(options.against)));
  // Each case runs on the two kernels, whichever kernel it names.
  std::vector<RegisteredCase> unpinned;
  for (const RegisteredCase* one : cases_selected_by(options))
    if (one->spec.kernels.empty()) unpinned.emplace_back(*one).spec.flavour.clear();
  std::vector<const RegisteredCase*> cases;
  for (const RegisteredCase& one : unpinned) cases.push_back(&one);
  for (const std::string& kernel : {options.run.flavour, options.against}) {
    RunOptions on_kernel = options.run;
    on_kernel.flavour = kernel;
    build_for_cases(on_kernel, cases, stop);
    build_layers_for_cases(on_kernel, cases, stop);
  }
  if (options.build_only) return 0;
  const WorkerPool::Limits limits = pool_limits_for(options);
  const KernelBuild base = load_kernel(options.run.repository, options.against);
  options.run.known_bugs.kernel_for_steps = base;
  accepted_costs.keep_fixes_added_by(load_kernel(options.run.repository, options.run.flavour), base);
  report_omitted_cases(options);
  AgainstStrategy strategy(options, comparable_cases(options), describe(base), limits.workers,
                           accepted_costs);
  return run_trials(strategy, options.run, limits, stop);
}

}  // namespace o2lab
