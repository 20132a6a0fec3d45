// SPDX-License-Identifier: GPL-2.0-or-later
// Combines the two baselines in cases/suites for a kernel that has any subset of the lab's fixes.
#pragma once

#include <set>

#include "xfstests/baseline.h"

namespace o2lab {

inline constexpr const char* kPatchedXfstestsBaseline = "cases/suites/xfstests-patched.tsv";
inline constexpr const char* kUnpatchedXfstestsBaseline = "cases/suites/xfstests-unpatched.tsv";

class ShippedXfstestsBaselines {
 public:
  explicit ShippedXfstestsBaselines(const fs::path& repository);

  const XfstestsBaseline& patched() const { return patched_; }
  /// Returns the expected outcomes on a kernel that may have the known bugs with these IDs.
  XfstestsBaseline for_kernel_with(const std::set<std::string>& bugs) const;
  /// Returns the IDs of the known bugs that make this test hang.
  std::vector<std::string> bugs_that_hang(const XfstestName& name) const;

 private:
  XfstestsBaseline patched_, unpatched_;
};

}  // namespace o2lab
