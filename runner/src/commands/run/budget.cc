// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/budget.h"

#include <algorithm>
#include <map>

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"

namespace o2lab {

void add_budget_option(Args& args, RunArguments& options) {
  add_budget_option(
      args, options.budget_end,
      "Stop after this much real time, such as 6h, 1h30m or 45s; none: no limit. Cases start in the order of the patterns. Those that do not finish in time are skipped, and --resume runs them");
}

Rounds::Cases in_order_of_patterns(Rounds::Cases cases, const std::vector<std::string>& patterns) {
  std::map<const RegisteredCase*, ptrdiff_t> positions;
  for (const RegisteredCase* one : cases) {
    const std::string name = one->full_name();
    const auto matches = [&](const std::string& pattern) { return wildcard_matches(pattern, name); };
    positions[one] = std::ranges::find_if(patterns, matches) - patterns.begin();
  }
  std::ranges::stable_sort(cases, {}, [&](const RegisteredCase* one) { return positions.at(one); });
  return cases;
}

}  // namespace o2lab
