// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the costs that have grown, for the nightly report. Only counts are compared here. The load of the
// host differs between nights, so the timings are left to find_duration_changes(), which corrects for it.
#include <algorithm>
#include <map>

#include "commands/nightly/morning/nightly_report.h"

namespace o2lab {
namespace {

using CostResults = std::vector<const StoredCase*>;

std::map<CaseKey, CostResults> passed_results_with_costs(const std::vector<StoredCase>& results) {
  std::map<CaseKey, CostResults> out;
  for (const StoredCase& one : results)
    if (one.verdict == "pass" && !one.costs.empty()) out[key_of(one)].push_back(&one);
  return out;
}

std::vector<CostComparison> grown_counts(const CaseKey& key, const CostResults& base,
                                         const CostResults& runs) {
  const auto costs_of = [](const CostResults& results) {
    std::vector<MetricValues> out;
    for (const StoredCase* one : results) out.push_back(one->costs);
    return out;
  };
  std::vector<CostComparison> out = compare_costs(key.name, costs_of(base), costs_of(runs));
  std::erase_if(out, [](const CostComparison& cost) {
    return !cost.grown || cost.metric.kind != CostMetric::Kind::count;
  });
  return out;
}

/// Returns true if the cost had already grown in the last of the `earlier` runs, and has not grown further.
bool was_growth_reported_before(const CaseKey& key, const CostComparison& cost, const CostResults& earlier) {
  CostResults before, last;
  for (const StoredCase* one : earlier)
    (one->run_id == earlier.back()->run_id ? last : before).push_back(one);
  return std::ranges::any_of(grown_counts(key, before, last), [&](const CostComparison& reported) {
    return std::string_view(reported.metric.key) == cost.metric.key &&
           cost.value <= kMaxCostFactor * reported.value;
  });
}

}  // namespace

std::vector<GrownCost> find_grown_costs(const std::vector<StoredCase>& tonight,
                                        const std::vector<StoredCase>& earlier,
                                        const AcceptedCosts& accepted) {
  std::map<CaseKey, CostResults> history = passed_results_with_costs(earlier);
  std::vector<GrownCost> out;
  for (const auto& [key, results] : passed_results_with_costs(tonight))
    for (CostComparison& cost : grown_counts(key, history[key], results)) {
      accepted.apply_to(cost);
      const bool is_new = cost.is_unaccepted_growth() && !was_growth_reported_before(key, cost, history[key]);
      out.push_back({key, cost, results.back()->run_id, results.back()->case_dir, is_new});
    }
  return out;
}

}  // namespace o2lab
