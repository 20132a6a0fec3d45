// SPDX-License-Identifier: GPL-2.0-or-later
// Converts the time stamps of logs to numbers.
#pragma once

#include <optional>
#include <string_view>

namespace o2lab {

inline constexpr double kSecondsPerLeapYear = 366 * 86400;

struct LogTime {
  bool is_uptime = false;
  /// The uptime, or the time since January 1 as if the year were a leap year, because syslog omits the year.
  double seconds = 0;
  std::optional<double> since_epoch = {};  ///< of the local time; only if the stamp has a year
  std::optional<double> utc_offset = {};
};

/// `stamp` is a LogLine::time. Returns nothing for a relative time or an unknown name of a month.
std::optional<LogTime> parse_log_time(std::string_view stamp);
/// For two stamps of one log. Returns nothing if a stamp is unreadable, or if only one is an uptime.
std::optional<double> seconds_between_stamps(std::string_view earlier, std::string_view later);

}  // namespace o2lab
