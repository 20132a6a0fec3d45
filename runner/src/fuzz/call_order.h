// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which calls of a program may run at the same time.
#pragma once

#include <vector>

#include "fuzz/operation.h"

namespace o2lab {

/// What else a program does, as far as that affects the order of two of its calls.
struct FuzzOrderContext {
  bool has_links = false;  ///< two names may lead to one file
  bool crashes = false;
};

/// Returns whether two calls in one directory leave the same state in either order and at the same time.
bool calls_commute(const FuzzOperation& a, const FuzzOperation& b, FuzzOrderContext context);

/// Returns one bit for each file that the operation names.
unsigned files_of(const FuzzOperation& one);

/// Returns whether the call looks up no name.
bool uses_only_descriptors(const FuzzOperation& one);

/// Returns the single calls of an operation with a count.
std::vector<FuzzOperation> unroll(FuzzOperation operation);

}  // namespace o2lab
