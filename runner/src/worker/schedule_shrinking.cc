// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/schedule_shrinking.h"

#include <fmt/format.h>

#include "base/installed.h"

namespace o2lab {

bool fails_in_same_way(const CaseResult& retry, const FailureSignature& first) {
  return retry.verdict == Verdict::fail &&
         matches_failure_signature(signature_of(retry), match_by_source_location_only(first));
}

std::string rerun_command_for(const ScheduleRun& run) {
  std::string out = fmt::format("{} run {} --schedule {} --seed {} --kernel {}", invoked_program_name(),
                                run.full_case_name, run.schedule_file.native(), run.seed, run.flavour);
  if (!run.topology.empty()) out += " --topology " + run.topology;
  return out;
}

std::string shrink_result_message(const Schedule& original, const Schedule& smallest, bool repeatable,
                                  int tries, const std::string& command) {
  if (!repeatable)
    return fmt::format(
        "the failure did not come back in {} repetitions, the last with the same faults; again: {}", tries,
        command);
  std::string rounds;
  for (const ScheduleRound& round : smallest.rounds) rounds += (rounds.empty() ? "" : "; ") + describe(round);
  return fmt::format("of {} rounds of faults {} still fail in the same way after {} tries: {}; again: {}",
                     original.rounds.size(), smallest.rounds.size(), tries, rounds, command);
}

}  // namespace o2lab
