// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the phases of failovers that have become slower, for `o2lab run --baseline` and the nightly report.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "judge/result.h"
#include "stats/statistics.h"

namespace o2lab {

/// Returns the lower median, which is a time that was really measured. `seconds` must not be empty.
double typical_seconds(std::vector<double> seconds);

/// Returns the name under which the history stores a phase, such as "failover: detection (quorum)".
std::string phase_interval_name(const Incident& incident, FailoverPhase phase);
bool is_phase_interval_name(const std::string& name);

/// Returns one interval for each of those names. The incidents of one result are not independent, so they
/// count as one measurement.
std::vector<Interval> phase_intervals_of(const CaseResult& result);

/// The durations of one phase in pairs of results. The two results of a pair belong to the same case.
struct ComparedPhase {
  std::string name;
  std::vector<double> base_seconds = {}, seconds = {};
  std::vector<std::string> cases = {};
  LocationShift shift = {};
  bool is_slower = false;
};
void to_json(nlohmann::json& out, const ComparedPhase& phase);

/// The number of pairs that the signed-rank test needs.
inline constexpr size_t kMinPairsForPhases = 6;

/// Pools the cases, so that one run of many cases decides as well as many runs of one case.
class PhaseComparison {
 public:
  enum class Side { base, tested };
  /// Adds the intervals of a passed result, oldest result first. Those that are no phases are ignored.
  void add(Side side, const std::string& case_name, const std::vector<Interval>& intervals);
  /// Pairs the newest results of each case, and returns the phases that both sides have, and those that
  /// are slower in a single case. `host_slowdown` is the factor that the load of the host explains.
  std::vector<ComparedPhase> compare(double host_slowdown = 1) const;

 private:
  std::map<std::string, std::map<std::string, std::array<std::vector<double>, 2>>> seconds_by_phase_and_case_;
};

}  // namespace o2lab
