// SPDX-License-Identifier: GPL-2.0-or-later
// The options of `o2lab run` that decide when a run is complete and whether it passed. They are read from the
// command line in progress.jsonl, which every release has stored.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "report/journal.h"
#include "stats/failure_rate.h"

namespace o2lab {

/// The maximum number of rounds (repetitions of all selected cases) in a run. A request for unlimited
/// repetition uses this value.
inline constexpr int64_t kMaxRounds = 1000000;
/// Returns how often each case runs: the product of --repeat and --gtest_repeat, at most kMaxRounds. A
/// negative --gtest_repeat gives kMaxRounds.
int count_rounds(int64_t repeat, int64_t gtest_repeat);

struct RunCompletionOptions {
  int rounds = 1;
  std::string gtest_filter = "*";  ///< value of --gtest_filter
  bool fail_on_skipped_cases = false;
  bool repeat_until_failure = false;
  std::optional<RateEstimator::Options> rate_estimation;  ///< set if --until-confident was given

  /// Returns whether the cases repeat until a result stops them (--until-fail or --until-confident), instead
  /// of a fixed number of times.
  bool round_count_depends_on_results() const { return repeat_until_failure || rate_estimation; }
  /// Returns whether the --gtest_filter pattern selects the case.
  bool filter_selects_case(const std::string& full_name) const;
};

RunCompletionOptions parse_completion_options(const RunRequest& request);

}  // namespace o2lab
