// SPDX-License-Identifier: GPL-2.0-or-later
// The on-disk cache that lets `o2lab try` reuse results when it tests the next patch.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "commands/try/line_probes.h"
#include "commands/try/patch_trials.h"

namespace o2lab {

/// Caches results of the base kernel, and which cases execute which functions. An unreadable cache file is
/// treated as absent.
class PatchCache {
 public:
  explicit PatchCache(fs::path dir) : dir_(std::move(dir)) {}

  /// Returns the cached result of a case without the patches. `key` must cover everything that the result
  /// depends on: kernel, image and case. Only passes are cached, and a failure removes the entry. A cached
  /// failure would hide that a later patch breaks the case in the same way.
  std::optional<TrialResults> cached_base_result(const std::string& key) const;
  void cache_base_result(const std::string& key, const TrialResults& results) const;

  /// Records which cases executed the functions that contain the changed lines in `runs`. sort_by_relevance()
  /// uses these records for later patches.
  void record_callers(const std::vector<LineCoverage>& runs) const;

  struct Candidate {
    std::string name;
    std::string description;  ///< the Guards() description of the case
    Duration duration{};
  };
  /// Sorts the cases by relevance. First come cases that executed a changed function for an earlier patch,
  /// then cases that executed a changed file, then cases whose name or description mentions a changed file.
  /// Among equally relevant cases, the shortest comes first.
  std::vector<std::string> sort_by_relevance(std::vector<Candidate> cases,
                                             const std::vector<ChangedLine>& lines) const;

 private:
  const fs::path dir_;
};

}  // namespace o2lab
