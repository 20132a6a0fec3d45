// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whether the cost of a workload has grown, for `o2lab run --baseline`, `o2lab try` and the nightly
// report.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "judge/cost_metrics.h"

namespace o2lab {

/// A cost has grown if it is worse by more than this factor.
inline constexpr double kMaxCostFactor = 1.2;

/// One metric of one case, compared with a baseline.
struct CostComparison {
  std::string case_name;
  CostMetric metric;
  double base = 0, value = 0;  ///< medians
  size_t base_runs = 0, runs = 0;
  bool grown = false;
  std::string accepted_for_fix = {};  ///< the fix that needs this grown cost; see AcceptedCosts

  bool is_unaccepted_growth() const { return grown && accepted_for_fix.empty(); }
  /// Returns how many times worse `value` is than `base`. The result is not finite if the divisor is 0.
  double factor() const;
  /// Returns "6.30 disk writes per operation instead of 1.05", and names the fix of an accepted cost.
  std::string change_text() const;
  /// Returns the name of the case and change_text().
  std::string text() const;
};
void to_json(nlohmann::json& out, const CostComparison& cost);

/// Compares each cost metric that both sides have. Each element of `base` and `runs` holds the metrics of one
/// passed run of the case. One run on each side decides a count. A timing needs about five on each side.
std::vector<CostComparison> compare_costs(const std::string& case_name, const std::vector<MetricValues>& base,
                                          const std::vector<MetricValues>& runs);

/// Returns the medians of the cost metrics in one line, or an empty string if the runs have none.
std::string cost_summary(const std::vector<MetricValues>& runs);

}  // namespace o2lab
