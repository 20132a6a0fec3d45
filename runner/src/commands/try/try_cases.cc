// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/try_cases.h"

#include <algorithm>

#include "base/files/installed.h"
#include "base/text/strings.h"
#include "bugs/kernel_bugs.h"
#include "campaign/fuzz_trials.h"
#include "cli/cases/cases_for_changes.h"
#include "cli/cases/file_cases.h"
#include "kernel/build_record.h"
#include "kernel/builds.h"
#include "kernel/changed_files.h"
#include "kernel/kernel_abilities.h"
#include "kernel/sleep_module.h"
#include "run/kernel_choice.h"
#include "sweep/scenarios.h"
#include "sweep/sweep_trials.h"

namespace o2lab {

namespace {

/// Returns why a case cannot give a meaningful result on this base kernel, or an empty string if it can.
std::string skip_reason_on_base_kernel(const RunOptions& run, const CaseSpec& spec) {
  const std::string flavour = build_record_of(load_kernel(run.repository, run.flavour)).flavour.value_or("");
  if (effective_flavour(spec, flavour) != flavour)
    return fmt::format("needs the kernel {}", kernel_name_for_users(spec.flavour));
  CaseSpec as_run = spec;
  as_run.flavour.clear();
  const std::string why = unsuitable_kernel_reason(run.repository, run.flavour, spec);
  return why.empty() ? case_skip_reason(run, as_run) : why;
}

/// Returns true if the cases Cost.*, which run OCFS2 on o2cb, execute code of the kernel source file `path`.
bool is_covered_by_cost_cases(const std::string& path) {
  if (path.starts_with("fs/ocfs2/"))
    return !path.starts_with("fs/ocfs2/dlmfs/") && !is_only_covered_by_dlm_stack(path);
  const bool is_vfs = fs::path(path).parent_path() == "fs";
  return is_vfs || path.starts_with("fs/jbd2/") || path.starts_with("mm/") || path.starts_with("block/");
}

/// Leaves out the cases that the fuzzer and the sweep have registered, because they run only with their
/// input.
std::vector<std::string> cases_on_stack(const CaseChoice& choice, const StackChoice& stack) {
  std::vector<std::string> out = selection_on_stack(choice, stack);
  std::erase_if(out, [](const std::string& name) {
    return name.starts_with(kFuzzSearchCase) || name.starts_with(kFuzzReplayCase) ||
           name.starts_with("Sweep.");
  });
  return out;
}

void add_missing_names(std::vector<std::string>& names, const std::vector<std::string>& further) {
  for (const std::string& name : further)
    if (std::ranges::count(names, name) == 0) names.push_back(name);
}

std::vector<std::string> general_cases_for_paths(const TryCaseRequest& request, const StackChoice& stack,
                                                 const std::vector<std::string>& paths) {
  std::vector<std::string> out = cases_on_stack(request.choice, stack);
  if (paths.empty() || !std::ranges::all_of(paths, is_only_covered_by_dlm_stack))
    add_missing_names(out, request.default_cases);
  if (request.choice.selection != "smoke" && std::ranges::any_of(paths, is_covered_by_cost_cases))
    for (const RegisteredCase* one : cases_selected_by({{"Cost.*"}, "all", {}, {}}))
      add_missing_names(out, {one->full_name()});
  return out;
}

/// Builds the images of the cases, and returns those that the base can run. Counts the others in `left_out`.
std::vector<std::string> prepare_runnable_cases(std::vector<std::string> names, const RunOptions& run,
                                                std::map<std::string, size_t>& left_out, const StopFd& stop) {
  std::erase_if(names, [&](const std::string& name) {
    const CaseSpec& spec = find_case(name)->spec;
    if (missing_part_skip_reason(run, spec).empty()) update_image_of_case(run, spec, stop);
    const std::string reason = skip_reason_on_base_kernel(run, spec);
    if (!reason.empty()) ++left_out[reason];
    return !reason.empty();
  });
  return names;
}

/// Scenarios among the named cases, or those of a chosen stack, replace the scenarios for the changed files.
std::vector<std::string> scenarios_to_sweep(const TryCaseRequest& request,
                                            const std::vector<std::string>& paths) {
  const CaseChoice& choice = request.choice;
  std::vector<std::string> file_systems = choice.file_systems;
  if (file_systems.empty() && std::ranges::count(choice.stacks, "dlm") > 0)
    file_systems = cluster_stack_for_changed_files(paths).file_systems;
  const bool has_gfs2 = std::ranges::count(file_systems, "gfs2") > 0;
  const bool has_ocfs2 = file_systems.empty() || std::ranges::count(file_systems, "ocfs2") > 0;
  std::vector<std::string> out;
  for (const RegisteredCase& one : all_cases()) {
    if (one.spec.suite != kScenarioSuite || contains(one.spec.name, "/")) continue;
    if (request.has_named_cases ? std::ranges::count(request.default_cases, one.full_name()) > 0
        : one.spec.file_system == "gfs2"
            ? has_gfs2
            : has_ocfs2 && std::ranges::count(choice.stacks, effective_stack(one.spec)) > 0)
      out.push_back(one.full_name());
  }
  return out.empty() ? scenarios_for_changed_files(paths) : out;
}

std::vector<CaseSpec> register_scenarios_with_parks(const RunOptions& run,
                                                    const std::vector<std::string>& names,
                                                    std::map<std::string, size_t>& left_out,
                                                    const StopFd& stop) {
  std::vector<CaseSpec> out;
  for (const std::string& name : prepare_runnable_cases(names, run, left_out, stop)) {
    RegisteredCase scenario = *find_case(name);
    scenario.spec.requirements.modules.insert(kSleepModule);
    if (const std::string reason = case_skip_reason(run, scenario.spec); !reason.empty()) {
      ++left_out[reason];
      continue;
    }
    register_sweep_case(scenario);
    out.push_back(scenario.spec);
  }
  return out;
}

}  // namespace

std::vector<std::string> reproducers_among(std::vector<std::string> cases, const std::vector<Bug>& bugs) {
  std::erase_if(cases, [&](const std::string& name) {
    return !name.starts_with(std::string(kBugSuite) + ".") ||
           !std::ranges::contains(bugs, name, &Bug::case_name);
  });
  return cases;
}

std::set<std::string> redundant_scenarios_among(const std::vector<CaseSpec>& scenarios) {
  const bool has_ocfs2_on_dlm = std::ranges::any_of(scenarios, [](const CaseSpec& one) {
    return effective_stack(one) == "dlm" && one.file_system != "gfs2";
  });
  std::set<std::string> out;
  for (const CaseSpec& one : scenarios)
    if (!one.name.starts_with(kBusyScenarioPrefix) || effective_stack(one) == "o2cb-user" ||
        (has_ocfs2_on_dlm && one.file_system == "gfs2"))
      out.insert(one.name);
  return out;
}

std::set<std::string> cases_before_sweep(const std::vector<std::string>& paths,
                                         const std::vector<std::string>& cases,
                                         const std::vector<std::string>& regression_cases) {
  // Most bugs of the locking code are races, and a gross one fails the first recording too.
  const auto is_other_cluster_code = [](const std::string& path) {
    return is_cluster_code(path) && !is_locking_code(path);
  };
  std::set<std::string> out;
  if (std::ranges::none_of(paths, is_other_cluster_code)) return out;
  for (const std::string& name : cases)
    if (is_smoke_case(name) ||
        (std::ranges::contains(regression_cases, name) && !name.starts_with(std::string(kRacesSuite) + ".")))
      out.insert(name);
  return out;
}

CasesToTry cases_to_try(const TryCaseRequest& request, const RunOptions& run,
                        const std::vector<std::string>& paths, const StopFd& stop) {
  const CaseChoice& choice = request.choice;
  const bool by_paths = choice.patterns.empty();
  const StackChoice stack =
      by_paths ? cluster_stack_for_changed_files(paths) : StackChoice{choice.stacks, choice.file_systems};
  const KernelBuild base = load_kernel(run.repository, run.flavour);
  CasesToTry out;
  std::vector<std::string> names =
      by_paths ? general_cases_for_paths(request, stack, paths) : request.default_cases;
  if (by_paths && std::ranges::any_of(paths, is_cluster_code)) {
    const std::vector<std::string> added = regression_cases_for_changed_files(paths);
    add_missing_names(names, added);
    out.first_cases = cases_before_sweep(paths, names, added);
  }
  // These may fail on both kernels, which takes minutes to confirm and shows no regression.
  const KernelBugs bugs = bugs_of_kernel(base, run.repository, run.known_bugs);
  const std::vector<std::string> failing_reproducers = reproducers_among(names, bugs.possible);
  if (out.first_cases)
    for (const std::string& name : failing_reproducers) out.first_cases->erase(name);
  std::vector<std::string> with_fixes;
  if (request.wants_fixes && !has_patches(base)) {
    std::ranges::copy_if(names, std::back_inserter(with_fixes), [&](const std::string& name) {
      return request.has_named_cases || is_file_case(*find_case(name));
    });
    if (choice.selection != "all") {  // --cases implies "all"
      std::map<std::string, size_t> counted_below;
      add_missing_names(with_fixes,
                        prepare_runnable_cases(failing_reproducers, run,
                                               bugs.is_recorded ? out.left_out : counted_below, stop));
      // A user's tree may have a fix of its own, and the lab's fix would hide its loss.
      if (bugs.is_recorded)
        for (const std::string& name : failing_reproducers) std::erase(names, name);
    }
  }
  std::vector<std::string> lockdep;
  if (request.wants_lockdep && !abilities_of(run.repository, run.flavour).has_lockdep)
    std::ranges::copy_if(names, std::back_inserter(lockdep), [&](const std::string& name) {
      return request.has_named_cases || (is_smoke_case(name) && std::ranges::any_of(paths, is_cluster_code));
    });
  if (choice.excludes_nightly_cases())
    for (const std::string& name : cases_on_stack({{}, "all", {}, {}}, stack))
      if (!std::ranges::contains(names, name) && !std::ranges::contains(with_fixes, name) &&
          skip_reason_on_base_kernel(run, find_case(name)->spec).empty())
        ++out.further;
  if (request.wants_sweep) {
    out.scenarios =
        register_scenarios_with_parks(run, scenarios_to_sweep(request, paths), out.left_out, stop);
    if (out.scenarios.empty() && !out.left_out.empty()) out.sweep_omission = out.left_out.begin()->first;
    if (!request.has_named_cases) out.later_scenarios = redundant_scenarios_among(out.scenarios);
  }
  // Registering a case invalidates pointers to the others, so these come last.
  for (const std::string& name : prepare_runnable_cases(names, run, out.left_out, stop))
    out.cases.push_back(find_case(name));
  for (const std::string& name : prepare_runnable_cases(lockdep, run, out.left_out, stop))
    out.lockdep_cases.push_back(find_case(name));
  std::map<std::string, size_t> counted_above;
  for (const std::string& name : prepare_runnable_cases(with_fixes, run, counted_above, stop))
    out.cases_with_fixes.push_back(find_case(name));
  return out;
}

}  // namespace o2lab
