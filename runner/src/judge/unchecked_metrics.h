// SPDX-License-Identifier: GPL-2.0-or-later
// The metrics with which a case records what it has not checked. Result files store them, so they must not
// change.
#pragma once

namespace o2lab::unchecked_metric {

inline constexpr const char* kSteps = "omitted_steps";  ///< omitted for known bugs
/// The operations of random programs, and those of them that were removed for known bugs.
inline constexpr const char *kDrawnOperations = "fuzz_drawn_operations",
                            *kRemovedOperations = "fuzz_removed_operations";
inline constexpr const char* kVolumes = "fuzz_unchecked_volumes";  ///< fsck did not run, or has aborted
inline constexpr const char* kFixes =
    "left_out_fixes";  ///< requested for the kernel, but not usable with its source

}  // namespace o2lab::unchecked_metric
