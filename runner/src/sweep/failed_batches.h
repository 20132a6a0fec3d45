// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which failed audits of batches are explained by the known bugs that their points meet alone.
#pragma once

#include <optional>
#include <set>

#include "judge/excuse.h"
#include "sweep/sweep_state.h"

namespace o2lab {

/// The record of a known bug excuses the damage of one point, but a batch adds up that of all its points.
class FailedBatches {
 public:
  struct Batch {
    SweepFinding finding = {};
    size_t result_index = 0;            ///< in RunResult::cases
    std::set<std::string> points = {};  ///< the full names of those that were reached
    std::set<std::string> causes = {};  ///< of all its failures
  };

  /// The batches of an earlier process get no excuse, because the results of their points are gone.
  explicit FailedBatches(const std::vector<SweepFinding>& earlier_findings);

  void add(const SweepFinding& finding, const std::vector<SweepPoint>& reached_points,
           const CaseResult& result, size_t result_index);
  /// `result` has failed as expected. Only leaks of lock objects count.
  void add_known_failure(const SweepPoint& point, const CaseResult& result);

  const std::vector<Batch>& all() const { return batches_; }
  /// Returns an excuse if all points of the batch have been reached again, and each of its failures has
  /// recurred in one of them as a known bug. `points` are those of the sweep.
  std::optional<Excuse> excuse_for(const Batch& batch, const std::vector<SweepPoint>& points) const;

 private:
  struct KnownFailure {
    std::string point, cause;
    std::vector<std::string> bugs;
  };

  std::vector<Batch> batches_;
  std::vector<KnownFailure> known_failures_;
};

/// Returns whether `count` failures with the cause `part` can add up to the cause `sum`: the texts are equal,
/// except that each number may be up to `count` times as large.
bool can_add_up_to(const std::string& sum, const std::string& part, size_t count);

}  // namespace o2lab
