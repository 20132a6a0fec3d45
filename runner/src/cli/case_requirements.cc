// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/case_requirements.h"

#include <algorithm>

#include "base/error.h"
#include "caseapi/case_stacks.h"
#include "cli/inputs.h"
#include "cli/selection.h"
#include "cluster/requirements_text.h"
#include "kernel/custom_kernels.h"
#include "kernel/kernel_ref.h"
#include "kernel/layers.h"
#include "kernel/mount_options.h"
#include "kernel/node_builds.h"
#include "run/kernel_choice.h"

namespace o2lab {

namespace {

Requirements all_requirements_of(const RunOptions& run, const CaseSpec& spec) {
  return topology_of_case(spec, run.topology).requirements;
}

/// Calls `build`, and adds the file of the case to the message of an input error.
template <class Build>
auto naming_case_in_errors(const CaseSpec& spec, const Build& build) {
  try {
    return build();
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::input || spec.file.empty()) throw;
    fail(ErrorKind::input, "{}: {}", spec.file, error.what());
  }
}

}  // namespace

void add_requirement_options(Args& args, Requirements& requirements) {
  for (const RequirementKey& key : requirement_keys())
    args.add_repeated_callback(
            key.option,
            [&key, &requirements](const std::string& text) {
              if (const std::string error = key.parse(text, requirements); !error.empty())
                fail(ErrorKind::input, "{}: {}", key.option, error);
            },
            key.help)
        .group("Requirements");
}

std::string kernel_for_case(const RunOptions& run, const CaseSpec& spec, const std::string& kernel,
                            const StopFd& stop) {
  const Requirements required = all_requirements_of(run, spec);
  if (required.config.empty()) return kernel;
  return naming_case_in_errors(spec, [&] {
    // Debian's kernel may have the options already, and takes only minutes to get.
    const KernelRef base = KernelRef(kernel).base();
    if ((base.is_debian() || base.name() == "stock") && !kernel_is_built(run.repository, base.name()))
      build_kernel(run.repository, base.name(), stop, stderr);
    return build_kernel_with_options(run.repository, kernel, required.config, required.modules, stop, stderr);
  });
}

std::string common_kernel_for_cases(const RunOptions& run, const std::vector<const RegisteredCase*>& cases,
                                    const std::string& kernel, const StopFd& stop) {
  if (cases.empty()) return kernel;
  const KernelOptions options = all_requirements_of(run, cases.front()->spec).config;
  if (options.empty()) return kernel;
  CaseSpec all = cases.front()->spec;
  for (const RegisteredCase* one : cases) {
    const Requirements required = all_requirements_of(run, one->spec);
    if (required.config != options) return kernel;
    all.requirements.add({.modules = required.modules});
  }
  return kernel_for_case(run, all, kernel, stop);
}

void assign_kernels_with_options(RunOptions& run, const std::vector<const RegisteredCase*>& cases,
                                 const StopFd& stop) {
  std::vector<std::string> selected, assigned;
  for (const RegisteredCase* one : cases)
    for (const std::string& kernel : kernel_flavours_for_case(run, one->spec)) selected.push_back(kernel);
  reject_unused_kernel_config(selected);
  for (const RegisteredCase* one : cases) {
    const std::string given = effective_flavour(one->spec, run.flavour);
    const std::string kernel = kernel_for_case(run, one->spec, given, stop);
    if (kernel == given) continue;
    ensure_kernel_built(run.repository, kernel, stop, stderr);
    modify_case(one->full_name(), OnKernel(kernel));
    assigned.push_back(kernel);
  }
  if (!assigned.empty() && assigned.size() == cases.size()) run.flavour = assigned.front();
}

std::string unmet_requirement_reason(const RunOptions& run, const CaseSpec& spec, const std::string& kernel) {
  const Topology topology = topology_of_case(spec, run.topology);
  const Requirements& required = topology.requirements;
  if (required == Requirements()) return "";
  const KernelBuild build = load_kernel(run.repository, kernel);
  std::string reason = unmet_option_reason(build, required.config);
  if (reason.empty()) reason = too_many_cpus_reason(build, required.cpus);
  // The flavour stock has all modules of Debian, so a module that it lacks is bad input.
  if (!reason.empty() || build.info.value("flavour", "stock") == "stock") return reason;
  try {
    const StopFd never;
    LayerBuilder(run.repository, never, nullptr).with_modules(build, required.modules);
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::kernel) throw;
    reason = error.what();
  }
  return reason;
}

std::map<fs::path, fs::path> build_layers_for_case(const RunOptions& run, const CaseSpec& spec,
                                                   const StopFd& stop) {
  const Topology topology = topology_of_case(spec, run.topology);
  LayerBuilder layers(run.repository, stop, stderr);
  naming_case_in_errors(spec, [&] {
    for (const std::string& name : kernel_flavours_for_case(run, spec)) {
      const KernelBuild kernel = load_kernel(run.repository, name);
      if (const std::string error = unknown_mount_option_error(kernel, topology.requirements.mount);
          !error.empty())
        fail(ErrorKind::input, "{}", error);
      layers.with_modules(kernel, topology.requirements.modules);
    }
    if (!topology.requirements.packages.empty())
      layers.with_packages(load_image(run.repository, topology.image), topology.requirements.packages);
  });
  return layers.directories();
}

std::map<fs::path, fs::path> build_layers_for_cases(const RunOptions& run,
                                                    const std::vector<const RegisteredCase*>& cases,
                                                    const StopFd& stop) {
  std::map<fs::path, fs::path> out;
  for (const RegisteredCase* one : cases) {
    const Requirements required = all_requirements_of(run, one->spec);
    if ((!required.modules.empty() || !required.packages.empty() || !required.mount.empty()) &&
        case_skip_reason(run, one->spec).empty())
      out.merge(build_layers_for_case(run, one->spec, stop));
  }
  return out;
}

}  // namespace o2lab
