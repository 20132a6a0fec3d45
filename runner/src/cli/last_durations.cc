// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/last_durations.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "caseapi/case_spec.h"
#include "report/json.h"

namespace o2lab {

std::map<std::string, Duration> latest_case_durations(const fs::path& results) {
  std::vector<fs::path> runs;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(results, error))
    if (entry.is_directory() && !entry.is_symlink()) runs.push_back(entry.path());
  // Run directories are named after their start time in UTC, so the names sort by age.
  std::sort(runs.rbegin(), runs.rend());
  // The search stops once every case has a duration. Without this limit, a single case that has never run
  // would make o2lab read all stored runs at every start.
  constexpr size_t kMaxRuns = 40;
  if (runs.size() > kMaxRuns) runs.resize(kMaxRuns);
  std::map<std::string, Duration> out;
  for (const fs::path& run : runs) {
    if (std::ranges::all_of(all_cases(),
                            [&](const RegisteredCase& one) { return out.contains(one.full_name()); }))
      break;
    try {
      for (const CaseResult& one : read_results(run).cases)
        if (one.verdict != Verdict::skip) out.emplace(one.full_name(), one.waited());
    } catch (const Error&) {
      continue;
    }
  }
  return out;
}

std::function<Duration(const RegisteredCase&)> durations_by_name(std::map<std::string, Duration> durations) {
  return [last = std::move(durations)](const RegisteredCase& one) {
    const auto known = last.find(one.full_name());
    return known == last.end() ? Duration::zero() : known->second;
  };
}

}  // namespace o2lab
