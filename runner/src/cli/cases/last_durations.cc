// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/last_durations.h"

#include "history/stored_runs.h"

namespace o2lab {

std::map<std::string, Duration> latest_case_durations(const fs::path& results) {
  std::map<std::string, Duration> out;
  for (const StoredTimes& one : times_in_history(history_file_of(results)))
    out.emplace(one.name, Duration(static_cast<int64_t>(one.host_seconds * 1e9)));
  return out;
}

std::function<Duration(const RegisteredCase&)> recorded_durations(const RunOptions& options) {
  return [times = RecordedTimes(options)](const RegisteredCase& one) {
    return times.expected_duration(one.full_name());
  };
}

std::function<Duration(const RegisteredCase&)> durations_by_name(std::map<std::string, Duration> durations) {
  return [last = std::move(durations)](const RegisteredCase& one) {
    const auto known = last.find(one.full_name());
    return known == last.end() ? Duration::zero() : known->second;
  };
}

}  // namespace o2lab
