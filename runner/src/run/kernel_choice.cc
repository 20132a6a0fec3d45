// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/kernel_choice.h"

#include "kernel/custom_kernels.h"
#include "kernel/kernel_ref.h"
#include "kernel/node_builds.h"

namespace o2lab {

void ensure_kernel_built(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                         std::FILE* progress) {
  // On the remote host of --connect, a kernel is a copied directory and not a link. It must not be rebuilt
  // there.
  std::error_code error;
  const bool is_copy = fs::is_directory(fs::symlink_status(KernelRef(kernel).dir(repository), error));
  // The existing build of the flavour custom may be from another KERNEL_CONFIG.
  const bool may_be_stale = kernel == "custom" && has_kernel_config_variable();
  if ((KernelRef(kernel).is_built_on_demand() || may_be_stale) && !is_copy &&
      flavour_error(repository, kernel).empty())
    build_kernel(repository, kernel, stop, progress);
  load_kernel(repository, kernel);
}

std::string unsuitable_kernel_reason(const fs::path& repository, const std::string& kernel,
                                     const CaseSpec& spec) {
  if (!spec.kernels.empty()) return "the case runs different kernels on its nodes";
  return missing_part_reason(load_kernel(repository, kernel), spec.from_part);
}

std::string tested_part(const KernelBuild& kernel, const CaseSpec& spec) {
  return !spec.mended_in.empty() && is_since(kernel, spec.mended_in) ? "" : spec.part;
}

}  // namespace o2lab
