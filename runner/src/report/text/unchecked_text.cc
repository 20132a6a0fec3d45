// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/unchecked_text.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/count_text.h"
#include "judge/unchecked_metrics.h"

namespace o2lab {

std::string unchecked_text(const std::vector<CaseResult>& cases) {
  std::map<std::string, int64_t> steps_by_case;
  int64_t steps = 0, drawn = 0, removed = 0, volumes = 0, fixes = 0;
  for (const CaseResult& one : cases) {
    const auto metric = [&](const char* key) {
      return one.facts.contains(key) ? static_cast<int64_t>(one.facts.at(key)) : 0;
    };
    int64_t& of_case = steps_by_case[one.full_name()];
    of_case = std::max(of_case, metric(unchecked_metric::kSteps));
    drawn += metric(unchecked_metric::kDrawnOperations);
    removed += metric(unchecked_metric::kRemovedOperations);
    volumes += metric(unchecked_metric::kVolumes);
    fixes = std::max(fixes, metric(unchecked_metric::kFixes));
  }
  for (const auto& [name, count] : steps_by_case) steps += count;

  std::vector<std::string> omitted, parts;
  if (steps > 0) omitted.push_back(format_count_with_noun(steps, "step"));
  if (removed > 0) {
    // A few removed operations must not read as none.
    const double percent = std::max(0.1, 100 * static_cast<double>(removed) / static_cast<double>(drawn));
    omitted.push_back(fmt::format("{:.1f} % of the random operations", percent));
  }
  if (!omitted.empty())
    parts.push_back(fmt::format("{} {} omitted for known bugs", fmt::join(omitted, " and "),
                                steps == 1 && removed == 0 ? "was" : "were"));
  if (fixes > 0)
    parts.push_back(fmt::format("the kernel lacks {} requested {}", fixes, fixes == 1 ? "fix" : "fixes"));
  if (volumes > 0) parts.push_back("fsck could not check " + format_count_with_noun(volumes, "volume"));
  return fmt::format("{}", fmt::join(parts, "; "));
}

}  // namespace o2lab
