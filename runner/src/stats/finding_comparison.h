// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the findings of one case on two kernels, for `o2lab try` and `o2lab run --baseline`.
#pragma once

#include <array>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "judge/failure/finding_id.h"
#include "stats/kernel_comparison.h"

namespace o2lab {

/// How often one finding occurred on each of two compared kernels. The arrays are indexed by kernel (`side`,
/// 0 or 1).
struct FindingTally {
  std::optional<FindingId> id;  ///< the finding; nullopt if this tally counts failures of any kind
  Finding example;              ///< one occurrence of the finding, from a paired trial if there is one
  std::array<FailureRate, 2>
      rates_in_all_trials{};  ///< per kernel, how many of the trials with a verdict had the finding
  /// Per kernel, how many of the paired trials had the finding. A pair consists of one trial on each kernel.
  std::array<FailureRate, 2> rates_in_paired_trials{};
  /// Per kernel, the number of trials that had the finding only in an attempt without a verdict, such as an
  /// attempt that was retried after an infrastructure error.
  std::array<int64_t, 2> counts_in_discarded_attempts{};
  /// The statistical confidence (0 to 1) that the finding's rate differs between the kernels, computed from
  /// the paired trials.
  double confidence_that_rates_differ = 0;
  bool rates_differ_significantly =
      false;  ///< the confidence has reached KernelComparison::Options::confidence
  /// Per kernel, whether the other kernel had the finding about as often (stats/base_comparison.h). The
  /// finding is then attributed to chance rather than to this kernel.
  std::array<bool, 2> other_kernel_had_it_as_often{};

  /// Returns whether the finding occurred only on the kernel `side` (0 or 1). If a trial on this kernel
  /// failed with the finding, occurrences in retried attempts on the other kernel are ignored.
  bool occurred_only_on(size_t side) const;
  bool significantly_more_on(size_t side) const {
    return rates_differ_significantly &&
           rates_in_paired_trials.at(side).fraction() > rates_in_paired_trials.at(1 - side).fraction();
  }
  /// Describes how often the finding occurred on the kernel `side`: "2 of 6 runs", "1 retried attempt", or
  /// both.
  std::string count_text(size_t side) const;
};

/// Returns a JSON object with the kind, location and text of a finding, and its counts on the two kernels.
/// `sides` holds the JSON keys under which the counts of kernel 0 and kernel 1 are stored.
nlohmann::json tally_json(const FindingTally& tally, const std::array<std::string, 2>& sides);

/// Collects the trials of one case on two kernels, and tests for each finding whether it occurs more often on
/// one kernel.
class FindingComparison {
 public:
  explicit FindingComparison(KernelComparison::Options options) : options_(std::move(options)) {}

  /// Adds the result of a trial on the kernel `side` (0 or 1). `pair` is the index of the pair of trials, one
  /// per kernel, that this trial belongs to. A trial without a pair is counted, but is not used in the
  /// statistical test.
  void add(size_t side, std::optional<int64_t> pair, const CaseResult& result);

  /// Returns the tally of all failures, followed by one tally for each finding, the most severe first.
  std::vector<FindingTally> tallies() const;
  /// Returns whether the comparison should stop because too many consecutive pairs of trials (one trial per
  /// kernel) had a trial without a verdict.
  bool too_many_pairs_without_verdict() const {
    return compare_kernels_for(std::nullopt).too_many_pairs_without_verdict();
  }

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
  KernelComparison compare_kernels_for(const std::optional<FindingId>& id) const;
  std::array<bool, 2> other_kernel_had_finding_as_often(const std::optional<FindingId>& id) const;
  FindingTally tally(const std::optional<FindingId>& id) const;

  KernelComparison::Options options_;
  std::vector<Run> runs_;
  std::map<FindingId, Example> example_by_finding_;
};

/// Returns one line for each finding that occurred on only one kernel, or significantly more often on one.
/// The most severe come first. `comparisons` is keyed by the name of the case or test.
std::vector<std::string> finding_difference_lines(const std::map<std::string, FindingComparison>& comparisons,
                                                  const std::array<std::string, 2>& kernels);

}  // namespace o2lab
