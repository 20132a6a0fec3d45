// SPDX-License-Identifier: GPL-2.0-or-later
// The values of CaseResult::known_bugs. Result files store them, so they must not change.
#pragma once

namespace o2lab::bug_effect {

inline constexpr const char* kAvoided = "avoided";      ///< the case omitted the steps that trigger the bug
inline constexpr const char* kExcused = "excused";      ///< the bug occurred, and its findings do not count
inline constexpr const char* kTolerated = "tolerated";  ///< the case continued after the bug's lockdep report
inline constexpr const char* kRetried = "retried";      ///< the bug ended an attempt, so the case ran again
inline constexpr const char* kGone = "gone";            ///< the reproducer of the bug passed

/// Not an effect, but the metric of a result whose failure an entry of an expected.toml excuses.
inline constexpr const char* kAcceptedMetric = "accepted_failure";

}  // namespace o2lab::bug_effect
