// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/kernel_choice.h"

#include "base/text/strings.h"
#include "caseapi/series_parts.h"
#include "kernel/kernel_abilities.h"
#include "kernel/node_builds.h"
#include "reproducer/reproducer_file.h"

namespace o2lab {

void ensure_kernel_built(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                         std::FILE* progress) {
  update_kernel(repository, kernel, {}, stop, progress);
  load_kernel(repository, kernel);
}

std::string unsuitable_kernel_reason(const fs::path& repository, const std::string& kernel,
                                     const CaseSpec& spec) {
  if (!spec.kernels.empty()) return "the case runs different kernels on its nodes";
  const KernelBuild build = load_kernel(repository, kernel);
  const std::string reason = file_system_skip_reason(build, spec);
  return reason.empty() ? missing_part_reason(build, required_part(spec)) : reason;
}

std::string file_system_skip_reason(const KernelBuild& kernel, const CaseSpec& spec) {
  // A script or a reproducer that starts on bare nodes may use any file system, or none.
  if (spec.nodes == 0 || (spec.ready == Ready::booted && is_case_file(spec.file) &&
                          !contains(read_file_or_empty(spec.file), spec.file_system)))
    return "";
  return missing_file_system_reason(kernel, spec.file_system);
}

std::string required_part(const CaseSpec& spec) {
  return spec.from_part.empty() && spec.heartbeat_mode == HeartbeatMode::user
             ? series_part::kFirstUserModePart
             : spec.from_part;
}

std::string tested_part(const KernelBuild& kernel, const CaseSpec& spec) {
  return !spec.mended_in.empty() && is_since(kernel, spec.mended_in) ? "" : spec.part;
}

}  // namespace o2lab
