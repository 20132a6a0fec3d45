// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdio>
#include <functional>
#include <string>
#include <vector>

#include "bugs/bug.h"

namespace o2lab {

struct ReproAnswer {
  int code = 0;         ///< exit code of `o2lab repro` for this bug alone
  std::string verdict;  ///< one line
};

/// Runs one bug after another until `stopped` returns true. With several bugs, a kernel that cannot be built
/// or a broken lab becomes the verdict of that bug, and the others still run; only input errors are thrown.
/// Prints all verdicts at the end. Returns the highest exit code.
int repro_each(const std::vector<Bug>& bugs, const std::function<ReproAnswer(const Bug&)>& run,
               const std::function<bool()>& stopped, std::FILE* out);

}  // namespace o2lab
