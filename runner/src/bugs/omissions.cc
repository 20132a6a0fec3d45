// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/omissions.h"

#include <algorithm>
#include <set>

#include "judge/unchecked_metrics.h"

namespace o2lab {

void count_omitted_steps(CaseResult& result, const KnownBugPolicy& policy) {
  const auto is_step = [](const auto& metric) { return metric.first.starts_with(kOmittedStepPrefix); };
  const ptrdiff_t count = std::ranges::count_if(result.facts, is_step);
  if (!policy.lists_omitted_steps) std::erase_if(result.facts, is_step);
  if (count > 0 && policy.restored_step.empty())
    result.add_metric(unchecked_metric::kSteps, static_cast<double>(count));
}

void count_left_out_fixes(CaseResult& result, const KernelBuild& kernel) {
  if (!kernel.info.contains("left_out_fixes")) return;
  const auto present = kernel.info.value("present_fixes", std::set<std::string>());
  int count = 0;
  for (const nlohmann::json& fix : kernel.info.at("left_out_fixes"))
    count += present.contains(fix.value("number", "")) ? 0 : 1;
  if (count > 0) result.add_metric(unchecked_metric::kFixes, count);
}

}  // namespace o2lab
