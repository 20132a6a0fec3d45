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

/// The maximum number of rounds of a run; also stands for "unlimited".
inline constexpr int64_t kMaxRounds = 1000000;
/// Returns the number of rounds for --repeat and --gtest_repeat, which multiply.
int count_rounds(int64_t repeat, int64_t gtest_repeat);

struct RequestOptions {
  int rounds = 1;
  std::string filter = "*";  ///< --gtest_filter
  bool no_skips = false;
  bool until_fail = false;
  std::optional<RateQuestion::Options> question;  ///< --until-confident

  /// Returns whether the number of rounds depends on the results. `rounds` does not apply then.
  bool ends_by_outcome() const { return until_fail || question; }
  /// True if `filter` selects the case.
  bool selects(const std::string& full_name) const;
};

RequestOptions parse_request(const RunRequest& request);

}  // namespace o2lab
