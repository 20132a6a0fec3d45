// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/node_builds.h"

#include "kernel/kernel_builder.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

void build_kernel(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                  std::FILE* progress) {
  KernelBuilder(repository, stop).build(KernelRef(kernel), progress);
}

void build_image(const fs::path& repository, const std::string& image, const StopFd& stop,
                 std::FILE* progress) {
  run_build_script(repository, {"images/build.sh", image}, {}, stop, progress);
}

}  // namespace o2lab
