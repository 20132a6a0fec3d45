// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers for shrinking the fault schedule of a failed case to a minimal reproducer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/files/paths.h"
#include "caseapi/case_spec.h"
#include "fault/schedule.h"
#include "judge/failure/failure_signature.h"

namespace o2lab {

/// Returns whether a rerun with fewer faults failed in the same way as the first run. A different failure
/// indicates a different bug and does not count.
bool fails_in_same_way(const CaseResult& retry, const FailureSignature& first);

/// Returns the time after which shrinking starts no rerun: after 15 minutes, or after half of the rest of the
/// run's budget. The other half is for the bundle of the failure, and for the remaining cases.
HostClock::time_point shrink_deadline(HostClock::time_point now,
                                      std::optional<HostClock::time_point> budget_end);

/// Like shrink(), but starts no rerun after the deadline.
Schedule shrink_until(HostClock::time_point deadline, const Schedule& failing, int max_tries,
                      const std::function<bool(const Schedule&)>& fails);

/// A fault schedule with the other inputs needed to reproduce its run. The seed determines jitter, packet
/// loss and the delays of restored nodes.
struct ScheduleRun {
  std::string full_case_name;  ///< the full name of the case
  fs::path schedule_file;
  uint64_t seed = 0;
  std::string flavour;   ///< the kernel flavour
  std::string topology;  ///< the value of --topology; empty: the case's own
};

/// Returns the command that repeats the run: "o2lab run NAME --schedule FILE --seed N --kernel FLAVOUR".
std::string rerun_command_for(const ScheduleRun& run);

/// Returns a script case that runs the steps of `schedule` on the cluster of the case `spec`.
std::string script_of_sequence(const Schedule& schedule, const CaseSpec& spec, const Topology& topology,
                               const std::string& topology_name);

/// Returns the message that reports the outcome of shrinking after `tries` reruns. `repeatable` means that
/// `smallest` failed in the same way as the first run with `original`.
std::string shrink_result_message(const Schedule& original, const Schedule& smallest, bool repeatable,
                                  int tries, const std::string& command);

}  // namespace o2lab
