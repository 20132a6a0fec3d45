// SPDX-License-Identifier: GPL-2.0-or-later
// The runs in which a case has shown a finding. The rules for excused and other findings share these helpers.
#pragma once

#include <span>

#include "stats/new_findings.h"

namespace o2lab {

/// A sequence of results that is less probable than this is not attributed to chance.
inline constexpr double kMaxChance = 0.01 + 1e-9;

/// How often one run has shown one finding.
struct FindingInRun {
  std::string run_id, kernel;
  FailureRate rate = {};
  bool is_always() const { return rate.failed == rate.ran; }
};
using FindingInRuns = std::span<const FindingInRun>;

bool is_excused(const StoredCase& result);

std::vector<StoredFinding> findings_or_reason_of(const StoredCase& result);

/// `origin` is the result that `finding` comes from.
bool has_stored_finding(const StoredCase& result, const StoredFinding& finding, const StoredCase& origin);

/// Returns one element for each earlier run, and a last one for all of `latest`.
std::vector<FindingInRun> count_by_run(const CaseResults& earlier, const CaseResults& latest,
                                       const std::function<bool(const StoredCase&)>& shows);

FailureRate total_rate_of(FindingInRuns runs);

/// Returns the index from which all trials have the finding.
size_t start_of_streak(FindingInRuns runs);

/// Returns the index of the run in which an intermittent finding became more frequent, if it did.
std::optional<size_t> find_rise(FindingInRuns runs, size_t streak, double usual_rate,
                                double significance_level);

void set_standing(FindingStanding& out, Novelty novelty, FindingInRuns runs, size_t since,
                  std::string explanation);

/// The part of classify_findings() for known bugs and other excused findings. All results have a verdict.
std::vector<FindingStanding> classify_excused_findings(const CaseResults& earlier, const CaseResults& latest,
                                                       const NoveltyContext& context);

}  // namespace o2lab
