// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/prepare_run.h"

#include <cstdlib>
#include <set>

#include "base/error.h"
#include "base/installed.h"
#include "base/paths.h"
#include "cli/inputs.h"
#include "cli/selection.h"
#include "kernel/builds.h"
#include "kernel/custom_kernels.h"
#include "kernel/kernel_builder.h"
#include "kernel/kernel_ref.h"
#include "kernel/node_builds.h"
#include "run/kernel_choice.h"
#include "stack/topology_file.h"
#include "worker/preflight.h"

namespace o2lab {

namespace {

constexpr uint64_t kMinFreeBytesForFirstBuild = 2ULL
                                                << 30;  ///< free cache space for the first kernel and image
constexpr const char* kDefaultImageName = "default";    ///< the root image that every run needs

void check_space_and_announce_first_build(const RunOptions& run, const std::string& image) {
  if (kernel_is_built(run.repository, KernelRef(run.flavour).base().name()) &&
      image_is_built(run.repository, image))
    return;
  const fs::path cache = cache_dir();
  if (const uint64_t free = free_bytes(cache); free < kMinFreeBytesForFirstBuild)
    fail(ErrorKind::environment,
         "{}: no space: {} MiB free, a first run needs {} MiB: free some space, or set XDG_CACHE_HOME",
         cache.native(), free >> 20, kMinFreeBytesForFirstBuild >> 20);
  fmt::print(stderr, "o2lab: building the kernel and the root image of the nodes in {}\n", cache.native());
}

/// Only the images other than the default one can run GFS2.
void build_deferred_modules_for_image(const RunOptions& run, const std::string& image, const StopFd& stop) {
  if (image == kDefaultImageName || !image_is_built(run.repository, image) ||
      !kernel_is_built(run.repository, run.flavour))
    return;
  if (const KernelBuild kernel = load_kernel(run.repository, run.flavour); has_deferred_modules(kernel))
    KernelBuilder(run.repository, stop).build_deferred_modules(kernel, stderr);
}

}  // namespace

void prepare_run(const RunOptions& run, const StopFd& stop, const std::string& image) {
  check_host_requirements(run.results_dir);
  if (run.accel == Accel::kvm) resolve(run.accel);  // fails before a long build if KVM is not usable
  build_for_run(run, stop, image);
}

void build_for_run(const RunOptions& run, const StopFd& stop, const std::string& image) {
  const std::string kernel = KernelRef(run.flavour).base().name();
  if (!is_installed()) {
    if (kernel == "custom" && has_kernel_config_variable())
      build_kernel(run.repository, kernel, stop, stderr);
    build_deferred_modules_for_image(run, image, stop);
    return;
  }
  check_space_and_announce_first_build(run, image);
  build_kernel(run.repository, kernel, stop, stderr);
  if (kernel != run.flavour) build_kernel(run.repository, run.flavour, stop, stderr);
  build_image(run.repository, image, stop, stderr);
}

void build_for_cases(const RunOptions& run, const CaseChoice& cases, const StopFd& stop) {
  std::set<std::string> kernels, images;
  for (const RegisteredCase& one : all_cases()) {
    if (!is_case_selected(cases, one)) continue;
    kernels.merge(kernel_flavours_for_case(run, one.spec));
    images.insert(find_topology(effective_topology_name(one.spec, run.topology)).image);
  }
  for (const std::string& image : images) build_deferred_modules_for_image(run, image, stop);
  kernels.erase(run.flavour);
  for (const std::string& kernel : kernels)
    if (is_debian_name(kernel)) ensure_kernel_built(run.repository, kernel, stop, stderr);
  if (!is_installed()) return;
  const char* series = std::getenv("SERIES");
  const bool has_series = series == nullptr || std::string_view(series) != "none";
  for (const std::string& kernel : kernels) {
    const KernelRef ref(kernel);
    if (ref.is_debian()) continue;
    if (ref.has_variant() ? has_series && ref.base().name() == run.flavour
                          : kernel_is_built(run.repository, kernel))
      build_kernel(run.repository, kernel, stop, stderr);
  }
  images.erase(kDefaultImageName);
  for (const std::string& image : images)
    if (image_is_built(run.repository, image)) build_image(run.repository, image, stop, stderr);
}

}  // namespace o2lab
