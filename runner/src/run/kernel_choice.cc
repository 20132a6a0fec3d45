// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/kernel_choice.h"

#include "kernel/node_builds.h"

namespace o2lab {

void ensure_kernel_built(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                         std::FILE* progress) {
  update_kernel(repository, kernel, {}, stop, progress);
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
