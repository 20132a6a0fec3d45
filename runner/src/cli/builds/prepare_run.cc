// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/builds/prepare_run.h"

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/text/strings.h"
#include "bash/script_files.h"
#include "caseapi/case_stacks.h"
#include "cli/builds/inputs.h"
#include "cli/cases/selection.h"
#include "kernel/build_record.h"
#include "kernel/build_request.h"
#include "kernel/builds.h"
#include "kernel/cache.h"
#include "kernel/kernel_ref.h"
#include "kernel/kernel_request.h"
#include "kernel/node_builds.h"
#include "report/formats/terminal_text.h"
#include "reproducer/reproducer_file.h"
#include "worker/preflight.h"

namespace o2lab {

namespace {

constexpr uint64_t kMinFreeBytesForFirstBuild = 2ULL
                                                << 30;  ///< free cache space for the first kernel and image
constexpr const char* kDefaultImageName = "default";    ///< the root image that every run needs

void check_space_and_announce_first_build(const RunOptions& run, const std::string& image) {
  if (kernel_is_built(run.repository, run.flavour) || image_is_built(run.repository, image) ||
      !has_build_recipes(run.repository))
    return;
  const fs::path cache = cache_dir();
  if (const uint64_t free = free_bytes(cache); free < kMinFreeBytesForFirstBuild)
    fail(ErrorKind::environment,
         "{}: no space: {} MiB free, a first run needs {} MiB: free some space, or set XDG_CACHE_HOME",
         cache.native(), free >> 20, kMinFreeBytesForFirstBuild >> 20);
  print_remark("building the kernel and the root image of the nodes in {}", cache.native());
}

/// The default image has no tools for GFS2.
bool image_can_run_gfs2(const std::string& image) {
  return image != kDefaultImageName;
}

/// Updates a kernel that a case names for itself or for one node.
void update_kernel_of_case(const RunOptions& run, const CaseSpec& spec, const KernelRef& kernel,
                           bool needs_all_modules, const StopFd& stop) {
  const KernelRef base = kernel.base();
  const bool is_other = base != KernelRef(run.flavour).base();
  const bool is_whole_compile = base.is_flavour() && base.name() != "stock";
  if (!kernel.is_well_formed() ||
      (is_other && is_whole_compile && !kernel_is_built(run.repository, base.name())))
    return;
  // With the source of the run, another flavour would be compiled from scratch, and stock cannot use a tree.
  const KernelRequest& request = kernel_request();
  const bool keeps_source =
      is_other && !request.source.empty() && (is_whole_compile || request.has_source_path());
  try {
    update_kernel(run.repository, kernel.name(),
                  {needs_all_modules, kernel.name() != effective_flavour(spec, run.flavour), keeps_source},
                  stop, stderr);
  } catch (const Error& error) {
    // The variant of a built-in case may not apply to the user's source. That must not stop the other cases.
    if (stop.raised() || !kernel.has_variant() || kernel.name() == run.flavour || is_case_file(spec.file))
      throw;
    print_remark("warning: cannot build the kernel {}: {}", kernel.name(), error.what());
    std::error_code ignored;
    fs::remove(kernel.dir(run.repository), ignored);
  }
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
  if (image_can_run_gfs2(topology.image) || is_reproducer(spec.file) ||
      std::ranges::any_of(topology.requirements.modules, mentions_gfs2))
    return true;
  // The source file of a C++ case has other cases too.
  std::error_code ignored;
  return !spec.file.ends_with(".cc") && fs::is_regular_file(spec.file, ignored) &&
         script_mentions_gfs2(spec.file);
}

std::string kernel_mismatch_warning(const KernelBuild& main, const KernelBuild& other) {
  const KernelRef ref(other.flavour);
  const BuildRecord of_main = build_record_of(main), of_other = build_record_of(other);
  const bool same_source = of_main.source == of_other.source;
  if (ref.is_external() || KernelRef(main.flavour).is_external()) return "";
  // A variant or an unpatched kernel has other patches on purpose.
  const bool same_patches_expected =
      has_patches(main) && !KernelRef(main.flavour).has_variant() && !ref.has_variant();
  if (same_source && (!same_patches_expected || of_main.patches == of_other.patches)) return "";
  return fmt::format(
      "the case ran on the kernel {}, which was built from {} than {}: to update it, run `{}` with the same variables",
      kernel_name_for_users(other.flavour), same_source ? "other patches" : "another source",
      kernel_name_for_users(main.flavour), kernel_build_command(other.flavour));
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

void check_host_for_run(const RunOptions& run) {
  check_host_requirements(run.results_dir);
  if (run.accel == Accel::kvm) resolve(run.accel);  // fails before a long build if KVM is not usable
}

void prepare_host(const RunOptions& run, const StopFd& stop) {
  check_host_for_run(run);
  update_image(run.repository, kDefaultImageName, stop, stderr);
}

void prepare_run(const RunOptions& run, const StopFd& stop, const std::string& image) {
  check_host_for_run(run);
  build_for_run(run, stop, image);
}

void build_for_run(const RunOptions& run, const StopFd& stop, const std::string& image) {
  check_space_and_announce_first_build(run, image);
  update_kernel(run.repository, run.flavour, {.needs_all_modules = image_can_run_gfs2(image)}, stop, stderr);
  load_kernel(run.repository, run.flavour);
  update_image(run.repository, image, stop, stderr);
}

void build_for_cases(const RunOptions& run, const std::vector<const RegisteredCase*>& cases,
                     const StopFd& stop, BuildExtent extent) {
  build_for_run(run, stop);
  if (!has_build_recipes(run.repository)) return;
  for (const RegisteredCase* one : cases) {
    const CaseSpec& spec = one->spec;
    if (!permanent_skip_reason(run, spec).empty()) continue;
    const bool needs_all_modules = extent == BuildExtent::complete || may_load_gfs2(run, spec);
    const KernelRef own(effective_flavour(spec, run.flavour));
    update_kernel_of_case(run, spec, own, needs_all_modules, stop);
    if (!kernel_is_built(run.repository, own.name()) || !missing_part_skip_reason(run, spec).empty())
      continue;
    for (const std::string& kernel : kernel_flavours_for_case(run, spec))
      update_kernel_of_case(run, spec, KernelRef(kernel), needs_all_modules, stop);
    update_image_of_case(run, spec, stop);
  }
  if (build_variable("O2LAB_KEEP_CACHE").empty()) prune_cache_if_due(cache_dir(), run.repository);
}

}  // namespace o2lab
