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
/// The statistical confidence (95 %) that is required to attribute a different result to the patches.
inline constexpr double kPatchConfidence = 0.95;

/// One run of a case on either the patched or the unpatched kernel.
struct PatchRun {
  size_t kernel_side = kWithoutPatch;
  std::optional<int64_t>
      repetition_pair_index;  ///< repetitions run in pairs, one per kernel; empty for the first run
  TrialResults results;
};

/// A case or test whose results differ with and without the patches.
struct PatchDifference {
  enum class State {
    confirmed,
    inconclusive,  ///< the repetitions did not reach kPatchConfidence
    unrepeated,
    chance,  ///< the other kernel fails in the same way about as often
    /// The failure is more frequent with the patches. However, the unpatched kernel always fails in another
    /// way, which may mask the same failure.
    masked_on_base,
  };
  bool is_regression = true;            ///< true if the patched kernel failed, false if the unpatched one did
  bool base_fails_differently = false;  ///< the unpatched kernel always failed too, with other findings
  State state = State::unrepeated;
  std::string case_name;          ///< the case that must be run to repeat this test
  CaseResult example_failed_run;  ///< a failed run of the case or suite test that shows `finding`
  FindingTally finding_counts;    ///< how often each kernel showed the decisive finding, or any failure
  Finding finding;                ///< the finding that is quoted in the summary of `o2lab try`
  std::string base_failure;       ///< summary of the failure on the unpatched kernel, if any
  std::set<FindingId> findings_on_one_kernel;    ///< the findings that only the failing kernel showed
  std::set<FindingId> findings_on_both_kernels;  ///< the findings seen with and without the patches
  /// True if the first run failed on both kernels. Further runs on each kernel must then confirm that the
  /// unpatched kernel always fails.
  bool needs_base_failure_confirmation = false;
  bool recurred = false;                   ///< a not yet confirmed finding occurred again in a repetition
  bool repetitions_abandoned = false;      ///< too many consecutive repetitions ended without pass or fail
  unsigned runs_without_verdict = 0;       ///< number of repetitions that ended without pass or fail
  std::vector<std::string> similar_cases;  ///< other cases with the same findings, which were not repeated
  int64_t run_pairs_needed = 0;            ///< if inconclusive: estimated runs per kernel for a decision
  bool ended_early = false;                ///< if inconclusive: `o2lab try` ended before the --pairs limit

  size_t failing_side() const { return is_regression ? kWithPatch : kWithoutPatch; }
  int64_t run_pairs_done() const {
    return std::min(finding_counts.rates_in_paired_trials[0].ran,
                    finding_counts.rates_in_paired_trials[1].ran);
  }
  bool is_undecided() const { return state == State::inconclusive || state == State::unrepeated; }
};

/// A finding of a case or test that occurred only with the patches, or only without them.
struct SingleKernelFinding {
  std::string test_name;
  size_t kernel_side = kWithPatch;
  FindingTally finding_counts;
};

struct CaseDifferences {
  std::vector<PatchDifference> differences;  ///< at most one regression and one fix for each test
  std::vector<SingleKernelFinding> single_kernel_findings;
};

CaseDifferences compare_patched_and_base_runs(const std::string& test, const std::vector<PatchRun>& runs);

/// Returns the result of the test with this full name, or null.
const CaseResult* result_named(const TrialResults& results, const std::string& name);

/// Returns true if `results` show whether the test `name` passes or fails. Returns false after an
/// infrastructure error, or if the external suite failed before it reached this test.
bool has_verdict_for_test(const TrialResults& results, const std::string& name);

}  // namespace o2lab
