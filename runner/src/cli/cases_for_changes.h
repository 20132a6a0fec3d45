// SPDX-License-Identifier: GPL-2.0-or-later
// The table of the kernel's paths that the default cases do not execute, and the cases that do.
#pragma once

#include <string>
#include <vector>

#include "caseapi/case_stacks.h"
#include "cli/selection.h"

namespace o2lab {

/// Returns true if the kernel source file `path` is executed only by cases on the "dlm" cluster stack. The
/// default cases do not cover fs/dlm, fs/gfs2 or OCFS2's glue to fs/dlm.
bool is_only_covered_by_dlm_stack(const std::string& path);

/// Returns the cluster stack and the file systems whose cases execute the changed kernel files `paths`. The
/// result is empty if the default cases suffice.
StackChoice cluster_stack_for_changed_files(const std::vector<std::string>& paths);

/// Returns the names of the case with random sleeps on each stack and file system whose locking the kernel
/// files `paths` implement.
std::vector<std::string> race_cases_for_changed_files(const std::vector<std::string>& paths);

/// Returns the names of the cases that the selection of `choice` has on `stack`, as with --stack and --fs.
std::vector<std::string> selection_on_stack(CaseChoice choice, const StackChoice& stack);

/// Extends a choice without patterns by the same selection on `stack`. Returns the number of added cases.
size_t add_cases_on_stack(CaseChoice& choice, const StackChoice& stack);

}  // namespace o2lab
