// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab build` builds kernels and images. It is the equivalent of `make kernel` and `make image` in a
// checkout.
#include <fmt/format.h>

#include "cli/command.h"
#include "kernel/kernel_ref.h"
#include "kernel/node_builds.h"

namespace o2lab {

namespace {

struct BuildOptions {
  std::vector<std::string> names;
  RunOptions run = default_run_options();
};

}  // namespace

static int run_build(const BuildOptions& options, const StopFd& stop) {
  const fs::path& repository = options.run.repository;
  std::vector<std::string> wanted = options.names;
  if (wanted.empty()) wanted = {options.run.flavour, "default"};
  for (const std::string& one : wanted) {
    const bool image = fs::exists(repository / "images" / (one + ".packages"));
    (image ? build_image : build_kernel)(repository, one, stop, stderr);
    const fs::path link = image ? repository / "build/image" / one : KernelRef(one).dir(repository);
    fmt::print("{}\n", fs::canonical(link).native());
  }
  return 0;
}

int build_command(Args& args) {
  BuildOptions options;
  args.add(
      "NAME", options.names,
      "Kernel (stock, lab, debug, kasan, gcov, FLAVOUR@PART, debian or debian-VERSION) or image (default, stack, suite). Default: the kernel and image that `o2lab run` needs. The variables KERNEL_SRC, SERIES and RELEASE work as with make");
  if (!args.parse()) return 0;
  return run_supervised([&](const StopFd& stop) { return run_build(options, stop); });
}

}  // namespace o2lab
