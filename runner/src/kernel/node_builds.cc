// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/node_builds.h"

#include "kernel/kernel_ref.h"
#include "kernel/series_build.h"

namespace o2lab {

void build_kernel(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                  std::FILE* progress) {
  if (KernelRef(kernel).has_variant())
    run_build_script(repository, {"kernel-config/variant.sh", kernel}, same_source(repository, kernel), stop,
                     progress);
  else
    run_build_script(repository, {"kernel-config/build.sh"}, {{"KERNEL", kernel}}, stop, progress);
}

void build_image(const fs::path& repository, const std::string& image, const StopFd& stop,
                 std::FILE* progress) {
  run_build_script(repository, {"images/build.sh", image}, {}, stop, progress);
}

}  // namespace o2lab
