// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which known bugs a kernel may have. A kernel may have a bug unless it is known to have the fix,
// because a binary kernel has no source, and the version of a vendor's kernel says little.
#pragma once

#include "bugs/bug.h"
#include "bugs/known_bug_policy.h"

namespace o2lab {

class Lab;

/// The known bugs, divided for one kernel.
struct KernelBugs {
  std::vector<Bug> possible = {};  ///< each with only those further symptoms that apply to the kernel
  std::vector<Bug> fixed = {};     ///< the kernel has their patch from kernel-config/fixes
  /// The kernel is built from a version in kernel-config/versions, with no patch or option of the user. The
  /// records are exact for such a kernel.
  bool is_recorded = false;
};

KernelBugs bugs_of_kernel(const KernelBuild& kernel, const std::vector<Bug>& bugs,
                          const KnownBugPolicy& policy);
/// The same for the bugs in cases/bugs, which are read once. An invalid bug.toml is skipped with a warning.
KernelBugs bugs_of_kernel(const KernelBuild& kernel, const fs::path& repository,
                          const KnownBugPolicy& policy);
/// Returns the bugs that the kernel of any node may have.
std::vector<Bug> possible_bugs_of(Lab& lab);

/// Returns whether a node may have the bug `id`. The case must then omit the step that triggers the bug, and
/// its result records that. `step` names the step for --known-bugs verify, unless the ID alone identifies it
/// within the case.
bool avoid_known_bug(Lab& lab, const std::string& id, const std::string& step = "");
std::string default_step_name(const std::string& bug_id);

/// True if the kernel comes from the user's tree, tarball or package, or has patches of the user.
bool is_user_supplied_kernel(const KernelBuild& kernel);

/// Returns the version of a Debian package in the built images, or an empty string if none has the package.
std::string package_version_in_images(const fs::path& repository, const std::string& package);
/// `version` is that of the installed package; empty if it is not installed.
bool is_affected_package(const PackageCondition& condition, const std::string& version);

}  // namespace o2lab
