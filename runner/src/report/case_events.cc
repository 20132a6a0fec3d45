// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/case_events.h"

#include <algorithm>

#include "report/legs.h"
#include "suite/test_result.h"

namespace o2lab {

std::vector<ReactionTime> reaction_times(const CaseResult& result,
                                         const std::vector<FailoverTiming>& deaths) {
  std::vector<ReactionTime> out;
  for (const FailoverTiming& death : deaths) {
    const auto add = [&](const char* what, const std::optional<Duration>& d) {
      if (d) out.push_back({what, display_name(result), to_seconds(*d)});
    };
    add("fenced", death.time_from_fault);
    add("detect", death.time_to_detection);
    add("recover", death.time_to_recovery);
  }
  for (const Interval& i : result.intervals)
    if (i.measured && i.name.find("stall") != std::string::npos)
      out.push_back({"resume", display_name(result), to_seconds(*i.measured)});
  return out;
}

std::string cluster_timeouts_text(const CaseResult& result, const std::string& topology) {
  return result.cluster ? result.cluster->timeouts() : topology;
}

std::vector<CaseEvents> split_events_by_case(const RunResult& run, EventIndex events) {
  const auto index = std::make_shared<const EventIndex>(std::move(events));
  std::vector<CaseEvents> out(run.cases.size());
  const std::vector<CaseKey> keys = case_keys_of(run);
  for (size_t i = 0; i < run.cases.size(); ++i) {
    const CaseResult& c = run.cases[i];
    if (is_external_suite_test(c)) continue;  // a test of an external suite has no events of its own
    out[i].read = [index, lab = c.lab, from = c.started, to = c.ended] { return index->read(lab, from, to); };
    // In most cases no node dies. Look for node deaths in the few lifecycle events first, and parse all
    // events of the case only if a node died.
    std::vector<FailoverTiming> deaths =
        measure_failover_timings(index->read_lifecycle_events(c.lab, c.started, c.ended), c.started, c.ended);
    if (!deaths.empty()) deaths = measure_failover_timings(out[i].read(), c.started, c.ended);
    out[i].cluster_reaction_times = reaction_times(c, deaths);
    for (ReactionTime& one : out[i].cluster_reaction_times)
      one.cluster_timeouts = cluster_timeouts_text(c, keys[i].topology);
  }
  return out;
}

}  // namespace o2lab
