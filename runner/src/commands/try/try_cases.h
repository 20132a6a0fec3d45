// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the cases and scenarios with which `o2lab try` tests a patch, and builds their images.
#pragma once

#include "bugs/bug.h"
#include "cli/cases/selection.h"
#include "commands/try/try_patch.h"

namespace o2lab {

struct TryCaseRequest {
  CaseChoice choice;                       ///< without patterns, the changed paths add to its cases
  std::vector<std::string> default_cases;  ///< those of `choice`, before any variant was registered
  bool has_named_cases = false;            ///< by --cases or an external suite, and not only by a stack
  bool wants_lockdep = false, wants_fixes = false, wants_sweep = false;
};

/// Returns those of `cases` that exist only to reproduce one of `bugs`.
std::vector<std::string> reproducers_among(std::vector<std::string> cases, const std::vector<Bug>& bugs);

/// Returns the names of the scenarios that mostly repeat the code paths of the others.
std::set<std::string> redundant_scenarios_among(const std::vector<CaseSpec>& scenarios);

/// Returns those of `cases` that run before the sweep of a change to the cluster code in `paths`.
/// `regression_cases` are those of regression_cases_for_changed_files().
std::set<std::string> cases_before_sweep(const std::vector<std::string>& paths,
                                         const std::vector<std::string>& cases,
                                         const std::vector<std::string>& regression_cases);

/// `run.flavour` is the base, and `paths` are the changed files.
CasesToTry cases_to_try(const TryCaseRequest& request, const RunOptions& run,
                        const std::vector<std::string>& paths, const StopFd& stop);

}  // namespace o2lab
