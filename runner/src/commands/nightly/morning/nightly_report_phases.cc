// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the failover phases that have become slower in many cases at once. One nightly run decides that,
// whereas find_duration_changes() needs several for a single case.
#include <algorithm>
#include <map>

#include "base/text/count_text.h"
#include "commands/nightly/morning/nightly_report.h"
#include "stats/phase_comparison.h"

namespace o2lab {
namespace {

/// The kernel flavour, the topology and the accelerator.
using PhaseSetting = std::tuple<std::string, std::string, std::string>;

struct PhaseResults {
  PhaseComparison comparison;
  std::map<std::string, const StoredCase*> last_earlier, last_tonight;  ///< by case
};

}  // namespace

std::vector<DurationChange> find_slower_phases(const std::vector<StoredCase>& tonight,
                                               const std::vector<StoredCase>& earlier, double host_slowdown) {
  std::map<PhaseSetting, PhaseResults> settings;
  for (const bool is_tonight : {false, true})
    for (const StoredCase& one : is_tonight ? tonight : earlier) {
      if (one.verdict != "pass") continue;
      PhaseResults& results = settings[{one.flavour, one.topology, one.qemu_accelerator}];
      results.comparison.add(is_tonight ? PhaseComparison::Side::tested : PhaseComparison::Side::base,
                             one.name, one.intervals);
      (is_tonight ? results.last_tonight : results.last_earlier)[one.name] = &one;
    }
  std::vector<DurationChange> out;
  for (const auto& [setting, results] : settings)
    for (const ComparedPhase& phase : results.comparison.compare(host_slowdown)) {
      if (!phase.is_slower) continue;
      const StoredCase& before = *results.last_earlier.at(phase.cases.front());
      const StoredCase& now = *results.last_tonight.at(phase.cases.front());
      out.push_back(
          {.key = {phase.cases.size() == 1 ? now.name : format_count_with_noun(phase.cases.size(), "case"),
                   now.flavour, now.topology},
           .interval_name = phase.name,
           .runs = {{before.run_id, before.run_start_time, phase.base_seconds},
                    {now.run_id, now.run_start_time, phase.seconds}},
           .first_changed_run_index = 1,
           .seconds_before = phase.base_seconds,
           .seconds_after = phase.seconds,
           .shift = phase.shift,
           .linked_run_id = now.run_id,
           .linked_case_dir = now.case_dir,
           .is_new = true});
    }
  return out;
}

}  // namespace o2lab
