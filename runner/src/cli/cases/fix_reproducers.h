// SPDX-License-Identifier: GPL-2.0-or-later
// The reproducers of fixed bugs, as regression tests for the kernel files that their fixes change.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

struct FixReproducer {
  std::string case_name;
  std::set<std::string> fixed_files;  ///< paths in the kernel's tree
  double cpu_seconds = 0;             ///< from cases/times.tsv
};

/// Returns the loaded cases that reproduce a bug of kernel-config/fixes in every run, and that need no
/// kernel, patch or package of their own.
std::vector<FixReproducer> reproducers_of_fixes(const fs::path& repository);

/// Returns the names of cheap reproducers whose fixes are in the directories of `paths`, within a fixed total
/// of CPU time. Those for the same files come first, and then the cheapest.
std::vector<std::string> choose_cheap_reproducers(std::vector<FixReproducer> reproducers,
                                                  const std::vector<std::string>& paths);

}  // namespace o2lab
