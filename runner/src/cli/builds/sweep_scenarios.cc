// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/builds/sweep_scenarios.h"

#include <algorithm>

#include "cli/builds/case_requirements.h"
#include "cli/builds/prepare_run.h"
#include "kernel/sleep_module.h"
#include "report/formats/terminal_text.h"
#include "stack/managed_stack.h"
#include "sweep/scenarios.h"
#include "sweep/sweep_trials.h"

namespace o2lab {

namespace {

/// A busy scenario has kill points only with --all.
bool can_have_points(const CaseSpec& scenario, const SweepSettings& settings) {
  return scenario.suite != kScenarioSuite || !scenario.name.starts_with(kBusyScenarioPrefix) ||
         settings.is_exhaustive || settings.disturbances != std::set{Disturbance::kill};
}

}  // namespace

std::vector<CaseSpec> prepare_sweep_scenarios(RunOptions& run, const CaseChoice& choice,
                                              const SweepSettings& settings, const StopFd& stop) {
  std::vector<const RegisteredCase*> chosen = cases_selected_by(choice);
  std::erase_if(chosen, [&](const RegisteredCase* one) { return !can_have_points(one->spec, settings); });
  // These test the agent and not the kernel, and each of their points takes minutes.
  if (settings.scenarios == std::vector{fmt::format("{}.*", kScenarioSuite)})
    std::erase_if(chosen,
                  [](const RegisteredCase* one) { return has_membership_agent(effective_stack(one->spec)); });
  if (chosen.empty())
    fail(ErrorKind::input, "these scenarios have no kill points: add --disturb all, or --all");
  assign_kernels_with_options(run, chosen, stop);
  check_host_for_run(run);
  build_for_cases(run, chosen, stop);
  std::vector<RegisteredCase> runnable;
  std::set<std::string> reasons_without_parks;
  for (const RegisteredCase* one : chosen) {
    if (const std::string reason = case_skip_reason(run, one->spec); !reason.empty()) {
      print_remark("{} is left out: {}", one->spec.name, reason);
      continue;
    }
    RegisteredCase& scenario = runnable.emplace_back(*one);
    if (settings.disturbances.contains(Disturbance::park) || !settings.functions.empty()) {
      scenario.spec.requirements.modules.insert(kSleepModule);
      if (const std::string reason = case_skip_reason(run, scenario.spec); !reason.empty()) {
        scenario = *one;
        if (reasons_without_parks.insert(reason).second) {
          run.warnings.push_back("no task is parked: " + reason);
          print_remark("warning: {}", run.warnings.back());
        }
      }
    }
    build_layers_for_cases(run, {&scenario}, stop);
  }
  std::vector<CaseSpec> out;
  for (const RegisteredCase& one : runnable) {
    if (std::ranges::count(out, one.spec.name, &CaseSpec::name) > 0)
      fail(ErrorKind::input, "two scenarios are named {}: rename one, or sweep them separately",
           one.spec.name);
    register_sweep_case(one);
    out.push_back(one.spec);
  }
  return out;
}

}  // namespace o2lab
