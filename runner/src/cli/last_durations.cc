// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/last_durations.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "caseapi/case_spec.h"
#include "report/json.h"

namespace o2lab {

std::map<std::string, Duration> last_durations(const fs::path& results) {
  std::vector<fs::path> runs;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(results, error))
    if (entry.is_directory() && !entry.is_symlink()) runs.push_back(entry.path());
  // Run directories are named by their UTC start, so the names sort by age.
  std::sort(runs.rbegin(), runs.rend());
  constexpr size_t most = 40;  // a limit, as a case that never ran makes every start read them all
  if (runs.size() > most) runs.resize(most);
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
