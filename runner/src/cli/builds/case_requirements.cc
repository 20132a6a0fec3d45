// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/builds/case_requirements.h"

#include <algorithm>

#include "base/error.h"
#include "caseapi/case_stacks.h"
#include "caseapi/shipped_cases.h"
#include "cli/builds/inputs.h"
#include "cli/cases/selection.h"
#include "cluster/suite_disk.h"
#include "kernel/build_record.h"
#include "kernel/custom_kernels.h"
#include "kernel/kernel_ref.h"
#include "kernel/kernel_request.h"
#include "kernel/layers.h"
#include "kernel/mount_options.h"
#include "kernel/node_builds.h"
#include "kernel/sleep_module.h"
#include "run/kernel_choice.h"
#include "storage/storage.h"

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

std::string missing_module_reason(const RunOptions& run, const CaseSpec& spec, const KernelBuild& kernel,
                                  const std::set<std::string>& modules) {
  // The flavour stock has all modules of Debian, so a module that it lacks is probably misspelt. The names in
  // a shipped case are right, but another version of Debian's kernel may lack these modules.
  const bool are_names_right = is_shipped_case(spec) && source_of(kernel) != kDefaultDebianVersion;
  const BuildRecord record = build_record_of(kernel);
  if (record.flavour.value_or("stock") == "stock" && !record.is_binary && !are_names_right) return "";
  try {
    const StopFd never;
    LayerBuilder(run.repository, never, nullptr).with_modules(kernel, modules);
    return "";
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::kernel && (error.kind() != ErrorKind::input || !are_names_right)) throw;
    return error.what();
  }
}

bool any_kernel_needs_ext4(const RunOptions& run, const CaseSpec& spec) {
  return std::ranges::any_of(kernel_flavours_for_case(run, spec), [&](const std::string& name) {
    return KernelRef(name).is_binary() && kernel_is_built(run.repository, name) &&
           needs_ext4_disks(load_kernel(run.repository, name));
  });
}

/// Replaces the disk of an external suite by an ext4 copy of the same size.
void convert_suite_disk(const RunOptions& run, const fs::path& disk, const StopFd& stop) {
  const fs::path marker = fs::path(disk).replace_extension(".converted");
  if (fs::exists(marker)) return;
  const fs::path copy = LayerBuilder(run.repository, stop, stderr).ext4_copy_of(disk, disk);
  fs::resize_file(copy, std::max(fs::file_size(copy), fs::file_size(disk)));
  fs::rename(copy, disk);
  fs::remove_all(copy.parent_path());
  write_file(marker, "");
}

}  // namespace

std::string kernel_for_case(const RunOptions& run, const CaseSpec& spec, const std::string& kernel,
                            const StopFd& stop) {
  const Requirements required = all_requirements_of(run, spec);
  if (required.config.empty()) return kernel;
  return naming_case_in_errors(spec, [&] {
    // The kernel may have the options already. Only a whole compile is too slow to find that out.
    const KernelRef base = KernelRef(kernel).base();
    if (base.is_binary() || (base.name() == "stock" && !kernel_is_built(run.repository, base.name())))
      update_kernel(run.repository, base.name(), {}, stop, stderr);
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
  kernel_request().reject_unused_config(selected);
  for (const RegisteredCase* one : cases) {
    const std::string given = effective_flavour(one->spec, run.flavour);
    const std::string kernel = kernel_for_case(run, one->spec, given, stop);
    if (kernel == given) {
      // The kernel of the run may take a compiler, which a script for a binary kernel does not need.
      if (given != run.flavour && KernelRef(given).is_external()) assigned.push_back(given);
      continue;
    }
    ensure_kernel_built(run.repository, kernel, stop, stderr);
    modify_case(one->full_name(), OnKernel(kernel));
    assigned.push_back(kernel);
  }
  if (!assigned.empty() && assigned.size() == cases.size()) run.flavour = assigned.front();
}

void assign_kernels_with_modules(const RunOptions& run, const CaseChoice& choice, const StopFd& stop) {
  if (keeps_existing_builds() || !has_build_recipes(run.repository)) return;
  for (const RegisteredCase* one : cases_selected_by(choice)) {
    const Requirements required = all_requirements_of(run, one->spec);
    const std::string given = effective_flavour(one->spec, run.flavour);
    const auto is_its_name = [&](const std::string& name) {
      return is_case_or_variant_of(one->full_name(), name);
    };
    if (required.modules.empty() || required.modules.contains(kSleepModule) ||
        std::ranges::none_of(choice.typed_patterns, is_its_name) || KernelRef(given).is_binary() ||
        !kernel_is_built(run.repository, given))
      continue;
    const std::string reason =
        missing_module_reason(run, one->spec, load_kernel(run.repository, given), required.modules);
    if (reason.empty() || reason != case_skip_reason(run, one->spec)) continue;
    const std::string kernel = naming_case_in_errors(one->spec, [&] {
      return build_custom_kernel(run.repository, given, required.config, required.modules, stop, stderr);
    });
    ensure_kernel_built(run.repository, kernel, stop, stderr);
    modify_case(one->full_name(), OnKernel(kernel));
  }
}

std::string unmet_requirement_reason(const RunOptions& run, const CaseSpec& spec, const std::string& kernel) {
  const Topology topology = topology_of_case(spec, run.topology);
  const Requirements& required = topology.requirements;
  if (required == Requirements()) return "";
  const KernelBuild build = load_kernel(run.repository, kernel);
  std::string reason = unmet_option_reason(build, required.config);
  if (reason.empty()) reason = too_many_cpus_reason(build, required.cpus);
  return reason.empty() ? missing_module_reason(run, spec, build, required.modules) : reason;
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
      const KernelBuild& with_modules = layers.with_modules(kernel, topology.requirements.modules);
      if (!needs_ext4_disks(kernel)) continue;
      const ImageBuild image = load_image(run.repository, topology.image);
      layers.with_mountable_disks(with_modules, layers.with_packages(image, topology.requirements.packages));
      if (const std::optional<Disk> disk = suite_disk(topology)) convert_suite_disk(run, disk->path, stop);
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
    if ((!required.modules.empty() || !required.packages.empty() || !required.mount.empty() ||
         any_kernel_needs_ext4(run, one->spec)) &&
        case_skip_reason(run, one->spec).empty())
      out.merge(build_layers_for_case(run, one->spec, stop));
  }
  return out;
}

}  // namespace o2lab
