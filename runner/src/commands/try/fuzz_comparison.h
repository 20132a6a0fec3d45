// SPDX-License-Identifier: GPL-2.0-or-later
// Decides from repetitions with and without the patches whether they cause a finding of the fuzzer.
#pragma once

#include <set>

#include "commands/try/patch_fuzz_result.h"
#include "fuzz/search.h"

namespace o2lab {

/// A program can show a bug of the base and a bug of the patches together. The patches are therefore cleared
/// only when the base has shown every symptom of the patched kernel, and often enough
/// (stats/base_comparison.h).
class FuzzComparison {
 public:
  FuzzComparison(const ShrunkFinding& shrunk, unsigned max_pairs);

  /// Adds the findings of a run with the patches that is not part of a pair.
  void add_confirmation(const std::vector<FuzzFinding>& seen);
  /// Adds the findings of a repetition on next_side().
  void add_repetition(const std::vector<FuzzFinding>& seen);

  /// Returns kWithoutPatch or kWithPatch. Each pair starts on the base.
  size_t next_side() const;
  bool is_done() const;
  PatchFuzzFinding::State state() const;
  /// Returns the finding of the search, unless the base has that one and lacks another.
  const FuzzFinding& finding() const;
  /// Counts the repetitions that have a symptom which the base lacks. If there is no such symptom, any
  /// symptom of the patched kernel counts.
  std::array<FailureRate, 2> rates() const;

 private:
  using Symptoms = std::set<std::string>;

  Symptoms add_patched_findings(const std::vector<FuzzFinding>& seen);
  void clear_symptoms_of_base();
  bool has_reached_limit() const;
  Symptoms symptoms_with_patch() const;
  Symptoms symptoms_only_with_patch() const;

  unsigned max_pairs_;
  Symptoms in_search_;
  Symptoms seen_on_base_;
  Symptoms on_base_;                     ///< those that the base has shown often enough to clear the patches
  std::vector<FuzzFinding> with_patch_;  ///< one for each symptom; the first is the finding of the search
  std::array<std::vector<Symptoms>, 2> repetitions_;
};

}  // namespace o2lab
