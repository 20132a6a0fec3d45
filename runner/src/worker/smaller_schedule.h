// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>
#include <string>

#include "base/paths.h"
#include "fault/schedule.h"
#include "judge/failure_signature.h"

namespace o2lab {

/// True if a case that was repeated with fewer faults failed in the same way as at first. Another failure is
/// another bug, so its schedule is not a smaller one for this bug.
bool still_fails(const CaseResult& again, const FailureSignature& first);

/// A fault schedule with everything that its effect depends on. The seed determines jitter, packet losses and
/// the times at which nodes wake.
struct ScheduleRun {
  std::string name;  ///< of the case
  fs::path schedule;
  uint64_t seed = 0;
  std::string flavour;   ///< of the kernel
  std::string topology;  ///< as given by the user; empty: that of the case
};

/// Returns the command that repeats the run: "o2lab run NAME --schedule FILE --seed N --kernel FLAVOUR".
std::string command_of(const ScheduleRun& run);

/// Returns the message for a failed case after `tries` repetitions with fewer faults. `repeatable`:
/// `smallest` failed in the same way as the first run of `whole`.
std::string text_of_smallest(const Schedule& whole, const Schedule& smallest, bool repeatable, int tries,
                             const std::string& command);

}  // namespace o2lab
