// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/prepare_run.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "base/error.h"
#include "base/installed.h"
#include "base/paths.h"
#include "base/strings.h"
#include "bash/script_files.h"
#include "caseapi/case_stacks.h"
#include "cli/inputs.h"
#include "cli/selection.h"
#include "kernel/builds.h"
#include "kernel/custom_kernels.h"
#include "kernel/kernel_builder.h"
#include "kernel/kernel_ref.h"
#include "kernel/node_builds.h"
#include "reproducer/reproducer_file.h"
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

/// The default image has no tools for GFS2. A case is skipped if its image is not built.
bool image_can_run_gfs2(const RunOptions& run, const std::string& image) {
  return image != kDefaultImageName && image_is_built(run.repository, image);
}

void build_deferred_modules(const RunOptions& run, const std::string& name, const StopFd& stop) {
  if (!kernel_is_built(run.repository, name)) return;
  const KernelBuild before = load_kernel(run.repository, name);
  if (!has_deferred_modules(before)) return;
  fmt::print(stderr, "o2lab: adding gfs2.ko to the kernel {}\n", name);
  KernelBuilder(run.repository, stop).build_deferred_modules(before, stderr);
  if (load_kernel(run.repository, name).info.at("patches") != before.info.at("patches"))
    fmt::print(
        stderr,
        "o2lab: the patches have changed since the last build: the kernel {} now has the current ones\n",
        name);
}

bool mentions_gfs2(const std::string& text) {
  return contains(text, "gfs2");
}

bool script_mentions_gfs2(const fs::path& script) {
  const std::string text = read_file_or_empty(script);
  return mentions_gfs2(text) ||
         std::ranges::any_of(files_used_by_script(script, text), [&](const ScriptFile& file) {
           return file.skip_reason.empty() &&
                  mentions_gfs2(read_file_or_empty(script.parent_path() / file.name));
         });
}

}  // namespace

bool may_load_gfs2(const RunOptions& run, const CaseSpec& spec) {
  const Topology topology = topology_of_case(spec, run.topology);
  if (image_can_run_gfs2(run, topology.image) || is_reproducer(spec.file) ||
      std::ranges::any_of(topology.requirements.modules, mentions_gfs2))
    return true;
  // The source file of a C++ case has other cases too.
  std::error_code ignored;
  return !spec.file.ends_with(".cc") && fs::is_regular_file(spec.file, ignored) &&
         script_mentions_gfs2(spec.file);
}

void build_deferred_modules_for_case(const RunOptions& run, const CaseSpec& spec, const StopFd& stop) {
  if (!may_load_gfs2(run, spec)) return;
  for (const std::string& kernel : kernel_flavours_for_case(run, spec))
    build_deferred_modules(run, kernel, stop);
}

void build_deferred_modules_for_cases(const RunOptions& run, const CaseChoice& cases, const StopFd& stop) {
  for (const RegisteredCase* one : cases_selected_by(cases))
    build_deferred_modules_for_case(run, one->spec, stop);
}

std::string kernel_mismatch_warning(const KernelBuild& main, const KernelBuild& other) {
  const KernelRef ref(other.flavour);
  const auto differs = [&](const char* key) {
    return main.info.value(key, nlohmann::json()) != other.info.value(key, nlohmann::json());
  };
  if (ref.is_debian()) return "";
  // A variant or an unpatched kernel has other patches on purpose.
  const bool same_patches_expected =
      has_patches(main) && !KernelRef(main.flavour).has_variant() && !ref.has_variant();
  if (!differs("source") && !(same_patches_expected && differs("patches"))) return "";
  return fmt::format(
      "the case ran on the kernel {}, which was built from {} than {}: to update it, run `{}` with the same variables",
      other.flavour, differs("source") ? "another source" : "other patches", main.flavour,
      kernel_build_command(other.flavour));
}

std::multimap<std::string, std::string> kernel_warnings_by_case(
    const RunOptions& run, const std::vector<const RegisteredCase*>& cases) {
  std::multimap<std::string, std::string> out;
  const KernelBuild main = load_kernel(run.repository, run.flavour);
  for (const RegisteredCase* one : cases)
    for (const std::string& name : kernel_flavours_for_case(run, one->spec)) {
      if (name == run.flavour || !kernel_is_built(run.repository, name)) continue;
      const std::string warning = kernel_mismatch_warning(main, load_kernel(run.repository, name));
      if (!warning.empty()) out.emplace(one->full_name(), warning);
    }
  return out;
}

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
    if (image_can_run_gfs2(run, image)) build_deferred_modules(run, run.flavour, stop);
    return;
  }
  check_space_and_announce_first_build(run, image);
  build_kernel(run.repository, kernel, stop, stderr);
  if (kernel != run.flavour) build_kernel(run.repository, run.flavour, stop, stderr);
  build_image(run.repository, image, stop, stderr);
}

void build_for_cases(const RunOptions& run, const CaseChoice& cases, const StopFd& stop) {
  build_deferred_modules_for_cases(run, cases, stop);
  std::set<std::string> kernels, images;
  for (const RegisteredCase& one : all_cases()) {
    if (!is_case_selected(cases, one)) continue;
    kernels.merge(kernel_flavours_for_case(run, one.spec));
    images.insert(find_topology(effective_topology_name(one.spec, run.topology)).image);
  }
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
