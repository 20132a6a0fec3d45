// SPDX-License-Identifier: GPL-2.0-or-later
// Decides from the runs of one case so far how it differs with and without the patches.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "stats/finding_comparison.h"

namespace o2lab {

/// The result of a case, followed by those of its tests if it runs a suite.
using TrialResults = std::vector<CaseResult>;

inline constexpr size_t kWithoutPatch = 0, kWithPatch = 1;
inline constexpr double kSureOfPatch = 0.95;

/// One run of a case on one of the two sides.
struct PatchRun {
  size_t side = kWithoutPatch;
  std::optional<int64_t> pair;  ///< from 0; empty for the first run of a side
  TrialResults results;
};

/// A case or test that ended differently with and without the patches.
struct Difference {
  enum class State {
    sure,
    unsure,  ///< the repetitions gave no answer
    unrepeated,
    chance,  ///< the other side fails in the same way about as often
    /// The failure is more frequent with the patches, but the base always fails too, in a way that may hide
    /// it.
    not_reached,
  };
  bool worse = true;             ///< it failed with the patches; otherwise without
  bool fails_otherwise = false;  ///< the other side always failed too, in another way
  State state = State::unrepeated;
  std::string test;               ///< the case to run
  CaseResult failure;             ///< a run of the case or of one of its tests that shows `finding`
  FindingTally tally;             ///< of the finding that decides the state, or of all failures
  Finding finding;                ///< the one to quote
  std::string base_failure;       ///< how the base fails, if it does
  std::set<FindingId> exclusive;  ///< the findings that only the failing side showed
  std::set<FindingId> shared;     ///< the findings that both sides showed
  bool confirming = false;  ///< both first runs failed; one pair is to confirm that the base always does
  bool came_again = false;  ///< a repetition showed a finding that is still in question
  bool given_up = false;    ///< too many repetitions in a row had no verdict
  unsigned lost_runs = 0;   ///< repetitions without a verdict
  std::vector<std::string> alike;  ///< others that differed by the same findings, and were not repeated
  int64_t pairs_needed = 0;        ///< if unsure: about so many pairs in all would decide it
  bool cut_short = false;          ///< if unsure: the run ended before the limit of pairs was reached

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
  std::vector<Difference> differences;  ///< for each test at most one in each direction
  std::vector<OneSidedFinding> one_sided;
};

CaseDifferences differences_in(const std::string& test, const std::vector<PatchRun>& runs);

/// The result of the test with this full name; null if there is none.
const CaseResult* result_named(const TrialResults& results, const std::string& name);

/// False if the lab failed, or if the suite itself failed before it came to this test.
bool has_verdict_on(const TrialResults& results, const std::string& name);

}  // namespace o2lab
