// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a function in parallel threads and combines their errors.
#pragma once

#include <cstddef>
#include <functional>

namespace o2lab {

/// Calls `work` with 0 to `count` - 1, each on its own thread, and waits for all of them even if some throw.
/// Then throws one Error with all their messages and the kind of the first.
void run_in_parallel(size_t count, const std::function<void(size_t)>& work);

}  // namespace o2lab
