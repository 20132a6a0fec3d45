// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/bug_kernel.h"

#include <algorithm>

#include "kernel/kernel_additions.h"

namespace o2lab {

namespace {

BugKernel without_lab_patches(BugKernel bug_kernel) {
  bug_kernel.last_series_part = "none";
  bug_kernel.omitted_fix_numbers.clear();
  return bug_kernel;
}

}  // namespace

bool can_run_on(const Bug& bug, const std::string& kernel) {
  // bug.toml cannot know the user's own kernel.
  if (const KernelRef own(kernel); own.is_custom() || own.is_from_files() || has_additions(own)) return true;
  return std::ranges::any_of(bug.reproducing_flavours, [&](const std::string& named) {
    return named == kernel || (is_debian_name(kernel) && (named == "stock" || is_debian_name(named)));
  });
}

Bug adapt_bug_to_kernel(Bug bug, const std::string& kernel) {
  if (!KernelRef(kernel).is_external()) return bug;
  if (const KernelRef debian = without_additions(KernelRef(kernel)); debian.has_debian_version_suffix())
    bug.linux_version = debian.debian_version();
  const bool same_series = bug.good_kernel.last_series_part == bug.bad_kernel.last_series_part;
  bug.bad_kernel = without_lab_patches(bug.bad_kernel);
  if (const BugKernel good = without_lab_patches(bug.good_kernel); same_series && good != bug.bad_kernel)
    bug.good_kernel = good;
  return bug;
}

bool compares_binary_kernels(const Bug& bug, const std::string& kernel) {
  const auto is_unpatched = [](const BugKernel& one) {
    return one.last_series_part == "none" && one.patches.empty();
  };
  return is_debian_name(kernel) && is_unpatched(bug.bad_kernel) && is_unpatched(bug.good_kernel);
}

std::string kernel_make_variable_value(const Bug& bug, const BugKernel& bug_kernel,
                                       const std::string& kernel) {
  if (!is_debian_name(kernel)) return kernel;
  if (bug_kernel.last_series_part != "none") return "stock";
  const std::string& version =
      bug_kernel.linux_version.empty() ? bug.linux_version : bug_kernel.linux_version;
  return version.empty() ? kernel : KernelRef::debian(version).name();
}

}  // namespace o2lab
