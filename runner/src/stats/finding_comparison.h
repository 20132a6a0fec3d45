// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the findings of one case on two kernels, for `o2lab try` and `o2lab run --against`.
#pragma once

#include <array>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "judge/finding_id.h"
#include "stats/kernel_comparison.h"

namespace o2lab {

/// How often one finding occurred on each of the two sides (kernels).
struct FindingTally {
  std::optional<FindingId> id;          ///< empty: this tally counts every failure, whatever its findings
  Finding example;                      ///< one occurrence, from a paired run if there is one
  std::array<FailureRate, 2> all{};     ///< rates over all runs with a verdict
  std::array<FailureRate, 2> paired{};  ///< rates over the runs that belong to a pair
  std::array<int64_t, 2> discarded{};   ///< runs that had the finding only in an attempt without a verdict
  double confidence = 0;                ///< confidence that the paired rates differ
  bool differs = false;                 ///< `confidence` has reached the required level
  /// For each side, whether the other side had the finding at least as often at some point from the third
  /// pair on. A failure on this side is then attributed to chance.
  std::array<bool, 2> matched{};

  /// Returns whether only this side had the finding. An occurrence in a retried attempt on the other side
  /// does not offset a failure on this side.
  bool only_on(size_t side) const;
  bool surely_more_on(size_t side) const {
    return differs && paired.at(side).share() > paired.at(1 - side).share();
  }
  /// Returns "2 of 6 runs", "1 retried attempt", or both.
  std::string count_text(size_t side) const;
};

/// Returns the kind, place, text and counts of the finding. `sides` holds the JSON keys for the counts of the
/// two sides.
nlohmann::json tally_json(const FindingTally& tally, const std::array<std::string, 2>& sides);

/// Collects the runs of a case on two sides, and tests for each finding whether one side has it more often.
class FindingComparison {
 public:
  explicit FindingComparison(KernelComparison::Options options) : options_(std::move(options)) {}

  /// Adds a run. `pair` counts from 0. A run without a pair is counted, but is not used in the statistical
  /// test.
  void add(size_t side, std::optional<int64_t> pair, const CaseResult& result);

  /// Returns the tally of all failures, followed by one tally for each finding, the most severe first.
  std::vector<FindingTally> tallies() const;
  /// True if too many pairs in a row lacked a verdict.
  bool given_up() const { return compare(std::nullopt).given_up(); }

 private:
  struct Run {
    size_t side = 0;
    std::optional<int64_t> pair;
    bool has_verdict = false, failed = false;
    std::set<FindingId> findings = {}, discarded = {};
    bool shows(const std::optional<FindingId>& id) const { return id ? findings.contains(*id) : failed; }
  };
  struct Example {
    Finding finding;
    bool paired = false;
    size_t number = 0;  ///< position in the order in which the findings first occurred
  };
  KernelComparison compare(const std::optional<FindingId>& id) const;
  std::array<bool, 2> matched(const std::optional<FindingId>& id) const;
  FindingTally tally(const std::optional<FindingId>& id) const;

  KernelComparison::Options options_;
  std::vector<Run> runs_;
  std::map<FindingId, Example> examples_;
};

/// Returns one line for each finding that occurred on only one kernel, or significantly more often on one.
/// The most severe come first. `comparisons` is keyed by the name of the case or test.
std::vector<std::string> finding_lines(const std::map<std::string, FindingComparison>& comparisons,
                                       const std::array<std::string, 2>& kernels);

}  // namespace o2lab
