// SPDX-License-Identifier: GPL-2.0-or-later
// What `o2lab try --fuzz` has found with the patches, and how each finding compares with the base.
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "stats/failure_rate.h"

namespace o2lab {

struct PatchFuzzFinding {
  enum class State {
    regression,
    inconclusive,    ///< it has not occurred on the base, but too rarely with the patches to blame them
    masked_on_base,  ///< on the base, the program fails in another way
    not_compared,    ///< no repetition on the base has finished
    also_on_base,
  };
  std::string name = {};  ///< empty, like `script`, if the run ended before the finding was shrunk
  std::string text = {};  ///< the symptom and the first line of its details
  std::string program = {};
  fs::path script = {};
  State state = State::not_compared;
  std::array<FailureRate, 2> rates = {};  ///< of the repetitions, by kWithoutPatch and kWithPatch
};

struct PatchFuzzResult {
  std::string file_system = {};
  double seconds = 0;
  int64_t programs = 0;
  std::vector<PatchFuzzFinding> findings = {};  ///< in the order of their states
  /// The number of failures that the search has attributed to each known bug or earlier finding. They have
  /// not run on the base.
  std::map<std::string, int64_t> skipped = {};
  /// These are the FuzzCounters of the same names.
  std::map<std::string, int64_t> avoided = {};
  int64_t steered_programs = 0, unchecked_volumes = 0;
  /// Why a part of the search did not run, or ended without a result. Empty if there is no such part.
  std::string failure = {};

  size_t count(PatchFuzzFinding::State state) const {
    return static_cast<size_t>(std::ranges::count(findings, state, &PatchFuzzFinding::state));
  }
  bool has_regression() const { return count(PatchFuzzFinding::State::regression) > 0; }
  /// Returns whether programs have run, and the base has all their findings too.
  bool is_clean() const {
    return programs > 0 && failure.empty() && count(PatchFuzzFinding::State::also_on_base) == findings.size();
  }
};

}  // namespace o2lab
