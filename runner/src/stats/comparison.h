// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the verdicts and durations of two sets of results, a and b, for `o2lab compare`.
#pragma once

#include <string>
#include <vector>

#include "stats/statistics.h"

namespace o2lab {

/// One result of a case, reduced to what a comparison needs.
struct Sample {
  std::string name;                                     ///< name of the case
  std::string verdict;                                  ///< pass, fail, skip, error
  std::vector<std::pair<std::string, double>> seconds;  ///< duration of each measured interval
  std::string flavour = {};                             ///< kernel flavour
  std::string topology = {};                            ///< topology, which sets the timeouts
};

/// A case that occurs in both sets. Both ran it on the same kernel flavour and topology, unless the sets have
/// none in common.
struct ComparedCase {
  std::string test;
  /// The kernel flavour and topology, such as "debug, kernel-defaults" or "lab against debug". Empty if both
  /// sets used the same single one.
  std::string on;
  std::string label() const { return on.empty() ? test : test + " on " + on; }
};

/// An interval of a case, measured in both sets.
struct ComparedInterval : ComparedCase {
  std::string name;
  std::vector<double> a, b;
  Shift shift;
  double p = 1;        ///< p-value of the shift: shift_p_value()
  bool holds = false;  ///< still significant after correction for multiple tests: benjamini_hochberg()
  /// Returns "slower by 0.8 s, 95 % CI 0.3 to 1.4 s", "no difference shown (…)" or "too few to tell …".
  std::string text() const;
};

struct ComparedVerdict : ComparedCase {
  int a_ran = 0, a_failed = 0, b_ran = 0, b_failed = 0;
  double p = 1;  ///< fisher(): probability of such a difference if both rates are equal
};

/// The change of one kind of duration over all cases that occur in both sets. Each case contributes one
/// relative change. For a case with several intervals, that is their median change.
struct OverallChange {
  std::string name;  ///< "whole case", "other intervals"
  size_t pairs = 0;
  Shift shift;  ///< shift of ln(b / a)
  /// Returns a text such as "slower by 3.1 %, 95 % CI 1.0 to 5.2 % (84 pairs)".
  std::string text() const;
};

struct Comparison {
  std::vector<OverallChange> overall;
  std::vector<ComparedInterval> intervals;
  std::vector<ComparedVerdict> new_failures;  ///< never failed in a, failed in b
  std::vector<ComparedVerdict> mended;        ///< failed in a, never in b
  int in_both = 0;                            ///< number of cases that ran in both
  std::vector<std::string> only_a, only_b;    ///< cases that ran in only one set
  size_t looked_at = 0;                       ///< number of intervals with enough values to compare
  size_t differ = 0;                          ///< how many of them differ, each tested alone
  size_t hold = 0;                            ///< how many still differ after correction for multiple tests
  /// Returns "12 of 240 intervals differ …" with the number that is expected by chance. Returns an empty
  /// string for fewer than two intervals.
  std::string together() const;
};

/// Name of the interval from the start to the end of a case.
inline constexpr const char* kWholeCase = "whole case";

/// Compares two sets of results. Only passed cases count for durations. The duration of a whole case is its
/// interval "whole case".
Comparison compare(const std::vector<Sample>& a, const std::vector<Sample>& b);

}  // namespace o2lab
