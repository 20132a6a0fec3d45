// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/selection.h"

#include <algorithm>

#include "base/error.h"
#include "base/pattern.h"
#include "vm/accel.h"
#include "vm/node_clock.h"

namespace o2lab {

void refuse_unknown(const std::vector<std::string>& patterns) {
  for (const std::string& pattern : patterns)
    if (std::none_of(all_cases().begin(), all_cases().end(),
                     [&](const RegisteredCase& one) { return pattern_matches(pattern, one.full_name()); }))
      fail(ErrorKind::input, "no case matches {}: `o2lab list` shows them all", pattern);
}

bool is_wanted(const Options& options, const RegisteredCase& one) {
  const std::string name = one.full_name();
  const auto& patterns = options.patterns;
  if (std::find(patterns.begin(), patterns.end(), name) != patterns.end()) return true;
  if (options.selection == "lab-test" && one.spec.selection == Selection::nightly) return false;
  return patterns.empty() || std::any_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) {
           return pattern_matches(pattern, name);
         });
}

std::string default_topology(const Options& options) {
  const RunOptions& run = options.run;
  const auto fast = [&] {
    return !run.clock.value_or(default_pace(resolve(run.accel).accel, run.connect)).real();
  };
  const std::vector<RegisteredCase>& all = all_cases();
  const bool by_lab_clock = std::any_of(all.begin(), all.end(), [&](const RegisteredCase& one) {
    return !one.spec.real_time && is_wanted(options, one);
  });
  return options.selection == "nightly" || (by_lab_clock && fast()) ? "kernel-defaults" : "";
}

}  // namespace o2lab
