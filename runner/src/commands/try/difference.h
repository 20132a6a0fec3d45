// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the runs of one case with and without the patches, and classifies each difference. A "side" is one
// of these two kernels, and the "base" is the kernel without the patches.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "stats/finding_comparison.h"

namespace o2lab {

/// The result of a case. If the case runs an external suite, the results of the suite's tests follow.
using TrialResults = std::vector<CaseResult>;

inline constexpr size_t kWithoutPatch = 0, kWithPatch = 1;
/// The confidence at which a difference is attributed to the patches.
inline constexpr double kSureOfPatch = 0.95;

/// One run of a case on one of the two sides.
struct PatchRun {
  size_t side = kWithoutPatch;
  std::optional<int64_t> pair;  ///< index of the pair of repetitions; empty for the first run
  TrialResults results;
};

/// A case or test whose results differ with and without the patches.
struct Difference {
  enum class State {
    sure,
    unsure,  ///< the repetitions did not reach the required confidence
    unrepeated,
    chance,  ///< the other side fails in the same way about as often
    /// The failure is more frequent with the patches, but the base always fails too, in a way that may hide
    /// it.
    not_reached,
  };
  bool worse = true;             ///< true if it failed with the patches, false if without
  bool fails_otherwise = false;  ///< the other side always failed too, but differently
  State state = State::unrepeated;
  std::string test;               ///< the case to run
  CaseResult failure;             ///< a run of the case or of one of its tests that shows `finding`
  FindingTally tally;             ///< counts of the deciding finding, or of all failures
  Finding finding;                ///< the finding that the summary quotes
  std::string base_failure;       ///< how the base fails, if it does
  std::set<FindingId> exclusive;  ///< the findings that only the failing side showed
  std::set<FindingId> shared;     ///< the findings that both sides showed
  /// Both first runs failed, and one pair of repetitions must confirm that the base always fails.
  bool confirming = false;
  bool came_again = false;         ///< a repetition showed a finding that is still undecided
  bool given_up = false;           ///< too many repetitions in a row had no verdict
  unsigned lost_runs = 0;          ///< repetitions without a verdict
  std::vector<std::string> alike;  ///< other cases with the same findings, which were not repeated
  int64_t pairs_needed = 0;        ///< if inconclusive: estimated total of pairs to decide
  bool cut_short = false;          ///< if inconclusive: the run ended before the pair limit

  size_t side() const { return worse ? kWithPatch : kWithoutPatch; }
  int64_t pairs_done() const { return std::min(tally.paired[0].ran, tally.paired[1].ran); }
  bool is_open() const { return state == State::unsure || state == State::unrepeated; }
};

/// A finding of a case or test that only one side showed.
struct OneSidedFinding {
  std::string test;
  size_t side = kWithPatch;
  FindingTally tally;
};

struct CaseDifferences {
  std::vector<Difference> differences;  ///< at most one regression and one fix for each test
  std::vector<OneSidedFinding> one_sided;
};

CaseDifferences differences_in(const std::string& test, const std::vector<PatchRun>& runs);

/// Returns the result of the test with this full name, or null.
const CaseResult* result_named(const TrialResults& results, const std::string& name);

/// Returns false after an infrastructure error, or if the suite itself failed before it reached this test.
bool has_verdict_on(const TrialResults& results, const std::string& name);

}  // namespace o2lab
