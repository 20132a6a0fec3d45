// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the tests that did not pass with runs of the same tests on the unpatched kernel. A test that
// passes shows no harm, so it needs no such run.
#pragma once

#include "stats/base_comparison.h"
#include "xfstests/baseline.h"

namespace o2lab {

/// The tests that need a further run on each kernel, with the number of their runs there so far.
struct DueXfstests {
  std::map<XfstestName, unsigned> own = {}, unpatched = {};
  bool operator==(const DueXfstests&) const = default;
};

class UnpatchedComparison {
 public:
  /// `results` has the runs on both kernels. Without `unpatched_kernel`, nothing is compared.
  UnpatchedComparison(const std::vector<CaseResult>& results,
                      const std::optional<std::string>& unpatched_kernel);

  /// The runs on the kernel under test.
  const std::vector<CaseResult>& own_results() const { return own_; }
  DueXfstests due_tests() const;
  /// True if the unpatched kernel has failed with all symptoms of `result`, and the pairs of runs have not
  /// shown that it does so less often.
  bool fails_alike_unpatched(const CaseResult& result) const;
  /// Returns an outcome on the unpatched kernel for each compared test, if possible one that agrees with the
  /// verdict.
  XfstestsBaseline outcomes() const;

 private:
  struct FailurePairs {
    RerunVerdict verdict = RerunVerdict::open;
    size_t own_runs = 0, unpatched_runs = 0;  ///< without the first run that had the failure
    bool has_failed_unpatched = false;
  };
  FailurePairs pairs_for(const CaseResult& failure) const;

  std::vector<CaseResult> own_;
  std::multimap<XfstestName, XfstestOutcome> own_outcomes_, unpatched_;
};

}  // namespace o2lab
