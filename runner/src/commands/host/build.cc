// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab build` builds kernels and images. It is the equivalent of `make kernel` and `make image` in a
// checkout.
#include <fmt/format.h>

#include "base/error.h"
#include "base/text/strings.h"
#include "cli/builds/prepare_run.h"
#include "cli/command.h"
#include "cli/with_option.h"
#include "kernel/kernel_argument.h"
#include "kernel/kernel_ref.h"
#include "kernel/kernel_request.h"
#include "kernel/node_builds.h"

namespace o2lab {

namespace {

struct BuildOptions {
  std::vector<std::string> names;
  KernelAdditions additions;
  RunOptions run = default_run_options();
};

/// kernel-config/build.sh takes another name for the link from the environment.
KernelRef link_of_build(const KernelRef& kernel) {
  const std::string& link = kernel_request().link;
  return link.empty() || kernel.has_variant() || kernel.is_from_files() || has_additions(kernel)
             ? kernel
             : KernelRef(link);
}

}  // namespace

static int run_build(const BuildOptions& options, const StopFd& stop) {
  const fs::path& repository = options.run.repository;
  std::vector<std::string> wanted = options.names;
  if (wanted.empty()) wanted = {options.run.flavour, "default"};
  for (const std::string& text : wanted) {
    const bool image = fs::exists(repository / "images" / (text + ".packages"));
    const std::string one =
        image ? text : resolve_kernel_argument(kernel_argument_with(text, options.additions)).name();
    // A name without a dot may be a flavour that the user has added to kernel-config/fragments.
    if (const std::string error = flavour_error(repository, one);
        !image && !error.empty() && (contains(one, ".") || KernelRef(one).is_binary()))
      fail(ErrorKind::input, "{}: {}", text, error);
    if (!image && KernelRef(one).is_external()) warn_of_unused_variables({one});
    if (options.names.empty())
      build_for_run(options.run, stop);
    else
      (image ? build_image : build_kernel)(repository, one, stop, stderr);
    const fs::path link =
        image ? repository / "build/image" / one : link_of_build(KernelRef(one)).dir(repository);
    fmt::print("{}\n", fs::canonical(link).native());
  }
  return 0;
}

int build_command(Args& args) {
  BuildOptions options;
  args.add(
      "NAME", options.names,
      "Kernel, as for `o2lab run --kernel`, or image (default, stack, suite). Default: the kernel and image that `o2lab run` needs. The variables KERNEL, KERNEL_SRC, SERIES and RELEASE work as with make. To build all that a selection of cases needs, use `o2lab run --build-only`");
  options.additions = add_with_option(args);
  if (!args.parse()) return 0;
  if (options.names.empty()) {
    const std::string kernel =
        kernel_argument_with(kernel_of_variable(options.run.flavour), options.additions);
    options.run.flavour = resolve_kernel_argument(kernel).name();
    options.additions.clear();
  }
  return run_supervised([&](const StopFd& stop) { return run_build(options, stop); });
}

}  // namespace o2lab
