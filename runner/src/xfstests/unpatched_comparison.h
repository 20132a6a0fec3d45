// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the tests that did not pass with runs of the same tests on the unpatched kernel. A test that
// passes shows no harm, so it needs no such run.
#pragma once

#include "xfstests/baseline.h"

namespace o2lab {

class UnpatchedComparison {
 public:
  /// `results` has the runs on both kernels. Without `unpatched_kernel`, nothing is compared.
  UnpatchedComparison(const std::vector<CaseResult>& results,
                      const std::optional<std::string>& unpatched_kernel);

  /// The runs on the kernel under test.
  const std::vector<CaseResult>& own_results() const { return own_; }
  /// Returns the tests that need a further run on the unpatched kernel, each with the number of its runs so
  /// far.
  std::map<XfstestName, unsigned> due_tests() const;
  /// True if a run on the unpatched kernel has ended like `result`, with all of its symptoms.
  bool ends_alike_unpatched(const CaseResult& result) const;
  /// Returns an outcome on the unpatched kernel for each compared test, if possible one that is alike.
  XfstestsBaseline outcomes() const;

 private:
  std::optional<XfstestOutcome> outcome_like(const CaseResult& result) const;

  std::vector<CaseResult> own_;
  std::multimap<XfstestName, XfstestOutcome> unpatched_;
};

}  // namespace o2lab
