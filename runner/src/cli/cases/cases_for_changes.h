// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the cases that test a change of the kernel, by the paths of the changed files. `o2lab run`, `o2lab
// try` and a pull request all use these functions.
#pragma once

#include <string>
#include <vector>

#include "caseapi/case_stacks.h"
#include "cli/cases/selection.h"

namespace o2lab {

inline constexpr const char* kRacesSuite = "Races";

/// Returns true if the kernel source file `path` is executed only by cases on the "dlm" cluster stack. The
/// default cases do not cover fs/dlm, fs/gfs2 or OCFS2's glue to fs/dlm.
bool is_only_covered_by_dlm_stack(const std::string& path);

/// Returns the cluster stack and the file systems whose cases execute the changed kernel files `paths`. The
/// result is empty if the default cases suffice.
StackChoice cluster_stack_for_changed_files(const std::vector<std::string>& paths);

/// Returns whether a kernel file belongs to a lock manager, or to a file system's interface to it.
bool is_locking_code(const std::string& path);

/// Returns the suffixes of the variants of Races.*, such as /dlm, that test the kernel files `paths`. OCFS2
/// runs on fs/dlm only if its locking has changed.
std::vector<std::string> race_variants_for_changed_files(const std::vector<std::string>& paths);

/// Returns the cheap reproducers and Races.* for the changed directories.
/// Registers the variants among these, which invalidates pointers to registered cases.
std::vector<std::string> regression_cases_for_changed_files(const std::vector<std::string>& paths);

/// Returns the scenarios of the sweep on the stacks and file systems that execute the changed cluster code.
std::vector<std::string> scenarios_for_changed_files(const std::vector<std::string>& paths);

/// Returns the names of the cases that the selection of `choice` has on `stack`, as with --stack and --fs.
std::vector<std::string> selection_on_stack(CaseChoice choice, const StackChoice& stack);

/// Extends a choice by the cases with these full names. Returns the number of cases that it did not have.
size_t add_cases_to_choice(CaseChoice& choice, const std::vector<std::string>& names);

}  // namespace o2lab
