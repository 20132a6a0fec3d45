// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/schedule_shrinking.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/files/installed.h"
#include "base/shell_words.h"
#include "stack/o2cb_files.h"

namespace o2lab {

bool fails_in_same_way(const CaseResult& retry, const FailureSignature& first) {
  return retry.verdict == Verdict::fail &&
         matches_failure_signature(signature_of(retry), match_by_source_location_only(first));
}

HostClock::time_point shrink_deadline(HostClock::time_point now,
                                      std::optional<HostClock::time_point> budget_end) {
  constexpr Duration kMaxTime = 15min;
  return now + (budget_end ? std::min<Duration>(kMaxTime, (*budget_end - now) / 2) : kMaxTime);
}

Schedule shrink_until(HostClock::time_point deadline, const Schedule& failing, int max_tries,
                      const std::function<bool(const Schedule&)>& fails) {
  return shrink(failing, max_tries,
                [&](const Schedule& smaller) { return HostClock::now() < deadline && fails(smaller); });
}

std::string rerun_command_for(const ScheduleRun& run) {
  std::string out = fmt::format("{} run {} --schedule {} --seed {} --kernel {}", invoked_program_name(),
                                run.full_case_name, shell_line({run.schedule_file}), run.seed,
                                shell_line({kernel_name_for_users(run.flavour)}));
  if (!run.topology.empty()) out += " --topology " + shell_line({run.topology});
  return out;
}

std::string script_of_sequence(const Schedule& schedule, const CaseSpec& spec, const Topology& topology,
                               const std::string& topology_name) {
  const char* membership = topology.heartbeat_mode == HeartbeatMode::user ? "# Mode: user\n"
                           : has_global_heartbeat(topology)               ? "# Heartbeat: global\n"
                                                                          : "";
  const std::vector<int>& numbers = topology.numbers.listed();
  return fmt::format(
      "#!/bin/bash\n# Nodes: {}\n{}# Volumes: {}\n{}# Topology: {}\n# Ready: heartbeat\n# Clock: auto\n# Timeout: 4h\nfault sequence --text {}\n",
      spec.nodes, numbers.empty() ? "" : fmt::format("# Numbers: {}\n", fmt::join(numbers, " ")),
      spec.volumes, membership, topology_name,
      shell_quoted(fmt::format("\n{}\n", fmt::join(schedule.steps, "\n"))));
}

std::string shrink_result_message(const Schedule& original, const Schedule& smallest, bool repeatable,
                                  int tries, const std::string& command) {
  if (!repeatable)
    return fmt::format(
        "the failure did not come back in {} repetitions, the last with the same faults; again: {}", tries,
        command);
  if (!smallest.steps.empty())
    return fmt::format("the failure needs {} of {} steps ({} tries); again: {}\n{}", smallest.steps.size(),
                       original.steps.size(), tries, command, fmt::join(smallest.steps, "\n"));
  std::string rounds;
  for (const ScheduleRound& round : smallest.rounds) rounds += (rounds.empty() ? "" : "; ") + describe(round);
  return fmt::format("of {} rounds of faults {} still fail in the same way after {} tries: {}; again: {}",
                     original.rounds.size(), smallest.rounds.size(), tries, rounds, command);
}

}  // namespace o2lab
