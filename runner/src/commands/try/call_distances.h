// SPDX-License-Identifier: GPL-2.0-or-later
// Measures how far the calls in the changed functions and their callers are from the changed lines, so that
// the sweep can park tasks at the nearest ones first.
#pragma once

#include "kernel/changed_functions.h"
#include "kernel/changed_lines.h"
#include "sweep/point_order.h"

namespace o2lab {

/// Returns the distances of `functions.calls` in source lines, by the debug information below `modules`. A
/// line that calls or inlines changed code counts as a changed line that is a little further away.
CallDistances distances_from_change(const fs::path& modules, const ChangedFunctions& functions,
                                    const std::vector<ChangedLine>& lines);

}  // namespace o2lab
