// SPDX-License-Identifier: GPL-2.0-or-later
// The one rule by which `nightly`, `morning`, `compare` and the CI steps decide whether a finding is new.
// lab/docs/results.md describes it.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "stats/failure_rate.h"
#include "stats/stored_case.h"

namespace o2lab {

/// The results of one case, oldest first.
using CaseResults = std::vector<const StoredCase*>;

/// The most urgent comes first.
enum class Novelty { is_new, continuing, flaky, known };

/// How one finding of the latest results compares with the earlier results of its case.
struct FindingStanding {
  StoredFinding finding;
  std::string bug = {};  ///< the ID of the known bug, if the finding is one
  Novelty novelty = Novelty::is_new;
  std::string explanation = {};
  std::string since_run_id = {};       ///< the run in which the change began; empty for a flaky finding
  std::string last_good_run_id = {};   ///< the last run before that without the finding; may be empty
  uint64_t seed = 0;                   ///< of a result with the finding
  AccelAndClock accel_and_clock = {};  ///< of that result
  FailureRate usual_rate = {};         ///< before the change, without the periods of earlier regressions
  bool occurred_before = false;
  /// The finding used to be intermittent, and only further trials can show whether it still is.
  bool needs_rerun = false;
  bool is_excused = false;
  /// Reruns on this kernel and on that of `last_good_run_id` should decide, instead of `novelty`.
  bool needs_comparison = false;
  /// False if the user has accepted the failure, or if the case has passed and so cannot be accepted.
  bool can_continue = true;
};

/// The reproducer of a known bug, and the probability that one run of it shows the bug.
struct BugRate {
  std::string case_name = {};
  double rate = 1;
};
using BugRateLookup = std::function<BugRate(const std::string& id)>;

/// Pairs of the hash of a kernel and the ID of a known bug that any case has shown on it.
using ShownBugs = std::set<std::pair<std::string, std::string>>;
ShownBugs bugs_shown_in(const CaseResults& all_cases);

struct NoveltyContext {
  BugRateLookup bug_rate = {};       ///< empty: every bug has the rate 1
  ShownBugs shown_bugs = {};         ///< in the earlier results
  double significance_level = 0.01;  ///< for the rise of a failure rate
};

/// True for the findings that are never flaky. Any failed check is one, because the lab cannot tell whether
/// an EXPECT_…, a command such as cmp, or a test of a suite has compared the data of a file.
bool may_be_lost_data(const StoredFinding& finding);

/// True if these effects (CaseResult::known_bugs) say that the case has met or avoided the bug.
bool shows_known_bug(const std::map<std::string, std::string>& effects, const std::string& id);

/// Classifies each finding and each known bug of `latest`. The most urgent comes first.
std::vector<FindingStanding> classify_findings(CaseResults earlier, CaseResults latest,
                                               const NoveltyContext& context = {});

}  // namespace o2lab
