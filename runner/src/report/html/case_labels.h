// SPDX-License-Identifier: GPL-2.0-or-later
// Tells the results of one case apart in the HTML report, if the case ran several times or on several
// kernels.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/html/extras.h"

namespace o2lab {

class CaseLabels {
 public:
  CaseLabels(const RunResult& run, const std::optional<PatchTestSummary>& patch_test);

  /// Returns "with the patch", "without the patch" or "on KERNEL". Returns an empty string if no case of the
  /// run ran on more than one kernel.
  std::string kernel(const CaseResult& result) const;
  /// Returns display_name(), followed by kernel().
  std::string name(const CaseResult& result) const;

 private:
  std::map<std::string, std::string> labels_by_kernel_;
};

/// The results in which one case failed in the same way on the same kernel.
struct DistinctFailure {
  const CaseResult* first = nullptr;  ///< points into RunResult::cases
  size_t count = 0;
};
std::vector<DistinctFailure> distinct_failures(const RunResult& run, const CaseLabels& labels);

}  // namespace o2lab
