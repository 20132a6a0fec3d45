// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/selection.h"

#include <algorithm>

#include "base/error.h"
#include "base/installed.h"
#include "base/pattern.h"
#include "caseapi/case_stacks.h"
#include "caseapi/servers.h"
#include "cli/case_names.h"
#include "cli/command.h"
#include "cli/inputs.h"
#include "kernel/builds.h"
#include "run/kernel_choice.h"
#include "script/script_case.h"
#include "stack/stack.h"
#include "stack/topology_file.h"
#include "vm/accel.h"
#include "vm/node_clock.h"

namespace o2lab {

void refuse_unknown(const std::vector<std::string>& patterns) {
  for (const std::string& pattern : patterns)
    if (std::none_of(all_cases().begin(), all_cases().end(),
                     [&](const RegisteredCase& one) { return pattern_matches(pattern, one.full_name()); }))
      refuse_case_name(pattern);
}

void refuse_invalid_scripts(const CaseChoice& asked) {
  for (const RegisteredCase& one : invalid_scripts())
    if (is_wanted(asked, one))
      fail(ErrorKind::input, "{} is selected, but cannot be loaded: fix or remove {}", one.full_name(),
           one.spec.file);
}

static void check_scripts(const CaseChoice& asked, const fs::path& repository) {
  refuse_invalid_scripts(asked);
  for (const RegisteredCase& one : all_cases()) {
    if (!one.spec.file.ends_with(".sh") || !is_wanted(asked, one)) continue;
    const auto check_kernel = [&](const char* key, const std::string& kernel) {
      if (const std::string wrong = flavour_problem(repository, kernel); !wrong.empty())
        fail(ErrorKind::input, "{}: {}: {}: {}", one.spec.file, key, kernel, wrong);
    };
    if (!one.spec.flavour.empty()) check_kernel("Kernel", one.spec.flavour);
    for (const auto& [node, kernel] : one.spec.kernels)
      if (!kernel.starts_with('@')) check_kernel("Kernels", kernel);
    try {
      if (!one.spec.topology.empty()) find_topology(one.spec.topology);
    } catch (const Error& error) {
      fail(error.kind(), "{}: Topology: {}", one.spec.file, error.what());
    }
  }
}

bool is_wanted(const CaseChoice& asked, const RegisteredCase& one) {
  const std::string name = one.full_name();
  const auto& patterns = asked.patterns;
  if (std::find(patterns.begin(), patterns.end(), name) != patterns.end()) return true;
  if (asked.selection == "lab-test" && one.spec.selection == Selection::nightly) return false;
  return patterns.empty() || std::any_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) {
           return pattern_matches(pattern, name);
         });
}

std::vector<const RegisteredCase*> wanted_cases(const CaseChoice& asked) {
  std::vector<const RegisteredCase*> out;
  for (const RegisteredCase& one : all_cases())
    if (is_wanted(asked, one)) out.push_back(&one);
  return out;
}

std::string lacks_image(const RunOptions& run_options, const CaseSpec& spec) {
  const std::string image = spec.topology.empty() ? "default" : find_topology(spec.topology).image;
  if (find_topology(topology_in(spec, run_options.topology)).image != image)
    return fmt::format("needs nodes with the {} image: topology {} has others", image, run_options.topology);
  // The default image must exist: without it there is no run.
  if (image == "default" || image_is_built(run_options.repository, image)) return {};
  return fmt::format("needs the {} image: {}", image, command_for_image(image));
}

void require_image(RunOptions run_options, const std::string& topology, const CaseSpec& spec) {
  run_options.topology = topology;
  load_image(run_options.repository, "default");
  if (std::string why = lacks_image(run_options, spec); !why.empty()) fail(ErrorKind::environment, "{}", why);
}

std::string why_skipped(const RunOptions& run_options, const CaseSpec& spec) {
  const fs::path& repository = run_options.repository;
  if (std::string why = lacks_servers(spec); !why.empty()) return why;
  if (spec.repro_only)
    return fmt::format("needs a kernel with its own patches: {} repro {}", typed_program(),
                       fs::path(spec.file).parent_path().filename().native());
  const std::string& flavour = flavour_in(spec, run_options.flavour);
  // The run's own kernel must exist: without it there is no run.
  const auto is_there = [&](const std::string& one) {
    return one == run_options.flavour || kernel_is_built(repository, one);
  };
  // Check this first: if the series is missing, no other kernel would help.
  if (is_there(flavour)) {
    const KernelBuild kernel = load_kernel(repository, flavour);
    for (const std::string& part : {tested_part(kernel, spec), spec.from_part})
      if (std::string why = lacks_part(kernel, part); !why.empty()) return why;
  }
  for (const std::string& one : flavours_of(run_options, spec))
    if (!is_there(one)) return fmt::format("needs the {} kernel: {}", one, command_for_kernel(one));
  if (std::string why = lacks_image(run_options, spec); !why.empty() || spec.stack.empty()) return why;
  ClusterPlan plan;
  plan.topology = topology_of_case(spec, run_options.topology);
  const KernelBuild kernel = load_kernel(repository, flavour);
  const ImageBuild image = load_image(repository, plan.topology.image);
  plan.kernel = &kernel;
  plan.image = &image;
  return stack_lacks(plan);
}

void select_by_stack(CaseChoice& asked, const std::string& of_run, bool every_case) {
  StackChoice choice{asked.stacks, asked.file_systems};
  if (!of_run.empty() && of_run != kShortTimeouts) {
    const Topology topology = find_topology(of_run);
    if (choice.stacks.empty() && topology.stack != Topology().stack) choice.stacks = {topology.stack};
    if (choice.file_systems.empty() && topology.file_system != Topology().file_system)
      choice.file_systems = {topology.file_system};
  }
  asked.patterns = choose_stacks(choice, asked.patterns, every_case || asked.selection != "lab-test");
}

void add_stack_options(Args& args, std::vector<std::string>& stacks, std::vector<std::string>& file_systems) {
  args.add(
          "--stack", stacks,
          "Cluster stack: o2cb, o2cb-user, pacemaker, dlm (corosync and the kernel's DLM), or controld (dlm under Pacemaker); for cases also several, with commas. Default: what the topology or each case says")
      .with_commas();
  args.add("--fs", file_systems,
           "File system: ocfs2, or on the stack dlm gfs2; for cases also both, with a comma")
      .with_commas();
}

void choose_cases(CaseChoice& asked, const RunOptions& run) {
  load_cases();
  for (std::string& pattern : asked.patterns)
    if (pattern.ends_with(".sh")) pattern = register_script(pattern);
  asked.named = asked.patterns;
  expand_suites(asked.patterns);
  check_scripts(asked, run.repository);
  select_by_stack(asked, run.topology, false);
}

std::string default_topology(const CaseChoice& asked, const RunOptions& run) {
  const auto fast = [&] {
    return !run.clock.value_or(default_pace(resolve(run.accel).accel, run.connect)).real();
  };
  const std::vector<RegisteredCase>& all = all_cases();
  const bool by_lab_clock = std::any_of(all.begin(), all.end(), [&](const RegisteredCase& one) {
    return !one.spec.real_time && is_wanted(asked, one);
  });
  return asked.selection == "nightly" || (by_lab_clock && fast()) ? "kernel-defaults" : "";
}

}  // namespace o2lab
