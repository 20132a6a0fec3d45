// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/omissions.h"

#include <algorithm>
#include <set>

#include "judge/unchecked_metrics.h"
#include "kernel/build_record.h"

namespace o2lab {

void count_omitted_steps(CaseResult& result, const KnownBugPolicy& policy) {
  const auto is_step = [](const auto& metric) { return metric.first.starts_with(kOmittedStepPrefix); };
  const ptrdiff_t count = std::ranges::count_if(result.facts, is_step);
  if (!policy.lists_omitted_steps) std::erase_if(result.facts, is_step);
  if (count > 0 && policy.restored_step.empty())
    result.add_metric(unchecked_metric::kSteps, static_cast<double>(count));
}

void count_left_out_fixes(CaseResult& result, const KernelBuild& kernel) {
  const BuildRecord record = build_record_of(kernel);
  const std::set<std::string> present(record.present_fixes.begin(), record.present_fixes.end());
  int count = 0;
  for (const std::string& number : record.left_out_fixes) count += present.contains(number) ? 0 : 1;
  if (count > 0) result.add_metric(unchecked_metric::kFixes, count);
}

}  // namespace o2lab
