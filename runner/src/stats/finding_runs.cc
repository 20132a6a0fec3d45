// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/finding_runs.h"

#include <algorithm>
#include <cmath>

#include "stats/moved_finding.h"
#include "stats/rate_change.h"

namespace o2lab {
namespace {

/// Older releases stored only the class and the first message of a failure.
bool lacks_findings(const StoredCase& result) {
  return result.failed() && result.findings.empty();
}

}  // namespace

bool is_excused(const StoredCase& result) {
  return !result.expected_failure_reason.empty();
}

std::vector<StoredFinding> findings_or_reason_of(const StoredCase& result) {
  if (lacks_findings(result)) return {{{FindingKind::note, result.failure_class, ""}, result.reason}};
  return result.findings;
}

bool has_stored_finding(const StoredCase& result, const StoredFinding& finding, const StoredCase& origin) {
  if (!lacks_findings(result) && !lacks_findings(origin))
    return std::ranges::any_of(result.findings,
                               [&](const StoredFinding& one) { return is_same_finding(one, finding); });
  return result.failed() && result.failure_class == origin.failure_class &&
         (!may_be_lost_data(finding) || mask_numbers(result.reason) == mask_numbers(origin.reason));
}

std::vector<FindingInRun> count_by_run(const CaseResults& earlier, const CaseResults& latest,
                                       const std::function<bool(const StoredCase&)>& shows) {
  std::vector<FindingInRun> out;
  for (const CaseResults* results : {&earlier, &latest})
    for (const StoredCase* one : *results) {
      if (one == results->front() || (results == &earlier && out.back().run_id != one->run_id))
        out.push_back({one->run_id, one->kernel_hash.empty() ? one->run_id : one->kernel_hash});
      ++out.back().rate.ran;
      out.back().rate.failed += shows(*one) ? 1 : 0;
    }
  return out;
}

FailureRate total_rate_of(FindingInRuns runs) {
  FailureRate out;
  for (const FindingInRun& run : runs) {
    out.ran += run.rate.ran;
    out.failed += run.rate.failed;
  }
  return out;
}

size_t start_of_streak(FindingInRuns runs) {
  size_t first = runs.size();
  while (first > 0 && runs[first - 1].is_always()) --first;
  return first;
}

std::optional<size_t> find_rise(FindingInRuns runs, size_t streak, double usual_rate,
                                double significance_level) {
  const int64_t trials = streak < runs.size() ? total_rate_of(runs.subspan(streak)).ran : 0;
  if (trials > 1 && std::pow(usual_rate, static_cast<double>(trials)) <= kMaxChance) return streak;
  std::vector<FailureRate> rates;
  for (const FindingInRun& run : runs) rates.push_back(run.rate);
  const FailureRateChange change = detect_failure_rate_change(rates, RateDirection::up);
  if (change.first_changed_run_index == 0 || change.p_value > significance_level) return std::nullopt;
  return change.first_changed_run_index;
}

void set_standing(FindingStanding& out, Novelty novelty, FindingInRuns runs, size_t since,
                  std::string explanation) {
  out.novelty = novelty;
  out.explanation = std::move(explanation);
  out.since_run_id = runs[since].run_id;
  for (const FindingInRun& run : runs.first(since))
    if (!run.is_always()) out.last_good_run_id = run.run_id;
}

}  // namespace o2lab
