// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/kernel_choice.h"

#include "kernel/kernel_ref.h"
#include "kernel/node_builds.h"

namespace o2lab {

void ensure_kernel_built(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                         std::FILE* say) {
  // On the other host of --connect, a kernel is a folder that was sent, not a link to a build of that host.
  std::error_code error;
  const bool was_sent = fs::is_directory(fs::symlink_status(KernelRef(kernel).dir(repository), error));
  if (KernelRef(kernel).is_built_on_demand() && !was_sent && flavour_problem(repository, kernel).empty())
    build_kernel(repository, kernel, stop, say);
  load_kernel(repository, kernel);
}

std::string lacks(const fs::path& repository, const std::string& kernel, const CaseSpec& spec) {
  if (!spec.kernels.empty()) return "gives its nodes several kernels";
  return lacks_part(load_kernel(repository, kernel), spec.from_part);
}

std::string tested_part(const KernelBuild& kernel, const CaseSpec& spec) {
  return !spec.mended_in.empty() && is_since(kernel, spec.mended_in) ? "" : spec.part;
}

}  // namespace o2lab
