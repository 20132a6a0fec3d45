// SPDX-License-Identifier: GPL-2.0-or-later
// Turns mutants into kernel patches.
#pragma once

#include "runner/mutants/sites.h"

namespace o2lab::mutants {

/// Returns the patch with all mutants behind a module parameter. `support_dir` has mutants.c and mutants.h.
std::string switchable_patch(const std::map<int, Site>& mutants, const fs::path& source_tree,
                             const fs::path& support_dir);

/// Returns a patch for kernel-config/planted, in which this mutant is always on.
std::string plain_patch(const Site& site, const fs::path& source_tree);

}  // namespace o2lab::mutants
