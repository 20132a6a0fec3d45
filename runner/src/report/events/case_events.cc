// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/events/case_events.h"

#include <algorithm>

#include "judge/events/case_deaths.h"
#include "judge/events/case_incidents.h"
#include "suite/test_result.h"

namespace o2lab {

std::vector<CaseEvents> split_events_by_case(const RunResult& run, EventIndex events) {
  const auto index = std::make_shared<const EventIndex>(std::move(events));
  std::vector<CaseEvents> out(run.cases.size());
  for (size_t i = 0; i < run.cases.size(); ++i) {
    const CaseResult& c = run.cases[i];
    if (is_external_suite_test(c)) continue;  // a test of an external suite has no events of its own
    out[i].read = [index, lab = c.lab, from = c.started, to = c.ended] { return index->read(lab, from, to); };
  }
  return out;
}

void add_missing_incidents(RunResult& run, const EventIndex& events) {
  // Earlier releases have stored no incidents, or none with the name of their fault.
  const auto has_fault_name = [](const Incident& one) { return !one.fault_name.empty(); };
  for (CaseResult& c : run.cases)
    // In most cases no node dies, which the few lifecycle events show.
    if (std::ranges::none_of(c.incidents, has_fault_name) && !is_external_suite_test(c) &&
        !find_death_events(events.read_lifecycle_events(c.lab, c.started, c.ended)).empty())
      c.incidents = find_incidents(events.read(c.lab, c.started, c.ended), c.started);
}

}  // namespace o2lab
