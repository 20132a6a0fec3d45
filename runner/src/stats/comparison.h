// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the verdicts and durations of two sets of results, a and b, for `o2lab compare`.
#pragma once

#include <string>
#include <vector>

#include "stats/new_findings.h"
#include "stats/statistics.h"

namespace o2lab {

/// One result of a case, reduced to what a comparison needs.
struct CaseResultSample {
  std::string name;                                              ///< name of the case
  std::string verdict;                                           ///< pass, fail, skip, error
  std::vector<std::pair<std::string, double>> interval_seconds;  ///< duration of each measured interval
  std::string flavour = {};                                      ///< kernel flavour
  std::string topology = {};                                     ///< topology, which sets the timeouts
  StoredCase stored = {};                                        ///< has the findings
};

/// A case that occurs in both compared sets of results. Normally both sets ran it on the same kernel flavour
/// and topology. Results from different flavours or topologies are compared only if the sets have no such
/// combination in common.
struct ComparedCase {
  std::string case_name;
  /// The kernel flavour and topology that the case ran on, such as "debug, kernel-defaults". If the two
  /// compared sets differ in these, both are named, as in "stock against debug". Empty if all cases of both
  /// sets used the same flavour and topology.
  std::string kernel_and_topology;
  std::string label() const {
    return kernel_and_topology.empty() ? case_name : case_name + " on " + kernel_and_topology;
  }
};

/// The durations of one named interval of a case in both compared sets of results.
struct ComparedInterval : ComparedCase {
  std::string name;
  std::vector<double> seconds_in_a, seconds_in_b;
  LocationShift shift;
  double p_value = 1;           ///< p-value of the difference in duration (Mann-Whitney test)
  bool is_significant = false;  ///< the difference is significant after the Benjamini-Hochberg correction
  /// Describes the change of the duration, as in "slower by 0.8 s, 95 % CI 0.3 to 1.4 s", or says that the
  /// change is not significant or that there are too few measurements.
  std::string text() const;
};

struct ComparedVerdict : ComparedCase {
  int a_ran = 0, a_failed = 0, b_ran = 0, b_failed = 0;
  double p_value = 1;  ///< p-value of the difference between the two failure rates (Fisher's exact test)
  std::string new_finding = {};
};

/// The typical relative change of duration over all cases that occur in both compared sets of results. Each
/// case contributes one ratio. For a case with several measured intervals, the ratio is the median over its
/// intervals.
struct OverallDurationChange {
  std::string name;  ///< which durations were compared: "whole case" or "other intervals"
  size_t compared_case_count = 0;
  LocationShift shift;  ///< estimate of ln(later duration / baseline duration)
  /// Describes the change, as in "slower by 3.1 %, 95 % CI 1.0 to 5.2 % (84 pairs)", where each pair is one
  /// case.
  std::string text() const;
};

struct RunSetComparison {
  std::vector<OverallDurationChange> overall;
  std::vector<ComparedInterval> intervals;
  std::vector<ComparedVerdict> new_failures;  ///< cases with a new finding in set b
  std::vector<ComparedVerdict> fixed;         ///< cases that failed in set a, but never in set b
  int common_case_count = 0;                  ///< number of cases that ran in both sets
  std::vector<std::string> cases_only_in_a, cases_only_in_b;  ///< cases that ran in only one set
  size_t compared = 0;                 ///< number of intervals with enough measurements for a test
  size_t significant_uncorrected = 0;  ///< number of intervals that differ at the 5 % level, uncorrected
  size_t significant_corrected = 0;  ///< number of intervals that differ after correction for multiple tests
  /// Returns a sentence on how many intervals differ in duration before and after the correction for multiple
  /// tests, and how many would differ by chance. Returns an empty string if fewer than two intervals were
  /// tested.
  std::string multiple_testing_text() const;
};

/// Name of the interval from the start to the end of a case.
inline constexpr const char* kWholeCaseIntervalName = "whole case";

/// Compares the results `b` with the baseline `a`. Durations are taken only from cases that passed. The total
/// duration of a case is compared like any other interval, under the name kWholeCaseIntervalName.
RunSetComparison compare(const std::vector<CaseResultSample>& a, const std::vector<CaseResultSample>& b,
                         const BugRateLookup& bug_rate = {});

}  // namespace o2lab
