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

struct RequestOptions {
  int rounds = 1;
  std::string filter = "*";  ///< value of --gtest_filter
  bool no_skips = false;
  bool until_fail = false;
  std::optional<RateQuestion::Options> question;  ///< set if --until-confident was given

  /// Returns whether the cases repeat until a result stops them (--until-fail or --until-confident), instead
  /// of a fixed number of times.
  bool ends_by_outcome() const { return until_fail || question; }
  /// Returns whether the --gtest_filter pattern selects the case.
  bool selects(const std::string& full_name) const;
};

RequestOptions parse_request(const RunRequest& request);

}  // namespace o2lab
