// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/log_time.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "base/text/strings.h"

namespace o2lab {

namespace {

constexpr double kSecondsPerLogDay = 86400;
constexpr int kSomeLeapYear = 2000;
constexpr std::string_view kDecimalDigits = "0123456789";

double start_of_day(int year, int month, int day) {
  const std::chrono::sys_days date = std::chrono::year(year) / month / day;
  return static_cast<double>(date.time_since_epoch().count()) * kSecondsPerLogDay;
}

LogTime calendar_time(int year, int month, int day, double second_of_day) {
  LogTime out{.seconds = start_of_day(kSomeLeapYear, month, day) - start_of_day(kSomeLeapYear, 1, 1) +
                         second_of_day};
  if (year != 0) out.since_epoch = start_of_day(year, month, day) + second_of_day;
  return out;
}

/// Returns 0 if no word names a month. dmesg and journalctl use the locale, in which a weekday can look like
/// a month ("mar"), so the last name counts.
int month_named_in(std::string_view text) {
  constexpr std::pair<std::string_view, int> kNames[] = {
      {"jan", 1},  {"feb", 2},  {"mar", 3},  {"apr", 4},  {"may", 5},  {"jun", 6}, {"jul", 7},
      {"aug", 8},  {"sep", 9},  {"oct", 10}, {"nov", 11}, {"dec", 12}, {"ene", 1}, {"gen", 1},
      {"fév", 2},  {"fev", 2},  {"mär", 3},  {"avr", 4},  {"abr", 4},  {"mai", 5}, {"mag", 5},
      {"juin", 6}, {"giu", 6},  {"juil", 7}, {"lug", 7},  {"aoû", 8},  {"ago", 8}, {"set", 9},
      {"okt", 10}, {"ott", 10}, {"out", 10}, {"dez", 12}, {"déc", 12}, {"dic", 12}};
  int month = 0;
  for (const std::string& word : split_words(lower_case(std::string(text))))
    for (const auto& [name, number] : kNames)
      if (word.starts_with(name)) month = number;
  return month;
}

/// Skips to the next number, and removes at most `max_digits` of it. Returns 0 if there is none.
int take_stamp_field(std::string_view& text, size_t max_digits) {
  text.remove_prefix(std::min(text.find_first_of(kDecimalDigits), text.size()));
  const std::string_view digits =
      text.substr(0, std::min(text.find_first_not_of(kDecimalDigits), max_digits));
  text.remove_prefix(digits.size());
  return parse_number<int>(digits).value_or(0);
}

/// Takes "HH:MM", and the seconds and their fraction if they follow.
double take_time_of_day(std::string_view& text) {
  double seconds = take_stamp_field(text, 2) * 3600;
  seconds += take_stamp_field(text, 2) * 60;
  if (text.starts_with(':')) seconds += take_stamp_field(text, 2);
  if (!text.starts_with('.') && !text.starts_with(',')) return seconds;
  const size_t length = text.size() - 1;
  const int fraction = take_stamp_field(text, 9);
  return seconds + fraction / std::pow(10, length - text.size());
}

std::optional<double> take_utc_offset(std::string_view& text) {
  if (text.starts_with('Z') || text.starts_with(" UTC")) return 0;
  if (!text.starts_with('+') && !text.starts_with('-')) return std::nullopt;
  const int sign = text[0] == '-' ? -1 : 1;
  return sign * take_time_of_day(text);
}

/// An uptime, or the time since the epoch that `journalctl -o short-unix` prints.
std::optional<LogTime> parse_seconds_stamp(std::string_view stamp) {
  const std::optional<double> seconds = parse_number<double>(stamp.substr(0, stamp.find(' ')));
  if (!seconds || !(*seconds < 4e9)) return std::nullopt;
  if (*seconds < 1e9) return LogTime{.is_uptime = true, .seconds = *seconds};
  const std::chrono::year_month_day date{
      std::chrono::sys_days(std::chrono::days(static_cast<int>(*seconds / kSecondsPerLogDay)))};
  LogTime out = calendar_time(int{date.year()}, static_cast<int>(unsigned{date.month()}),
                              static_cast<int>(unsigned{date.day()}), std::fmod(*seconds, kSecondsPerLogDay));
  out.utc_offset = 0;
  return out;
}

}  // namespace

std::optional<LogTime> parse_log_time(std::string_view stamp) {
  const size_t colon = stamp.find(':');
  if (colon == std::string_view::npos) return parse_seconds_stamp(stamp);
  if (colon < 2) return std::nullopt;
  std::string_view date = stamp.substr(0, colon - 2), rest = stamp.substr(colon - 2);
  const double second_of_day = take_time_of_day(rest);
  const std::optional<double> utc_offset = take_utc_offset(rest);
  int month = month_named_in(date);
  const int first = take_stamp_field(date, 4), second = take_stamp_field(date, 4);
  int year = first, day = take_stamp_field(date, 2);
  if (day != 0) {
    // 03/02/2026 is ambiguous.
    month = first > 31 ? second : 0;
  } else {
    day = first > 31 ? second : first;
    if (first <= 31) year = second != 0 ? second : take_stamp_field(rest, 4);
  }
  if (month < 1 || month > 12 || day < 1 || day > 31) return std::nullopt;
  LogTime out = calendar_time(year >= 1970 && year < 2100 ? year : 0, month, day, second_of_day);
  out.utc_offset = utc_offset;
  return out;
}

std::optional<double> seconds_between_stamps(std::string_view earlier, std::string_view later) {
  const std::optional<LogTime> from = parse_log_time(earlier), to = parse_log_time(later);
  if (!from || !to || from->is_uptime != to->is_uptime) return std::nullopt;
  double seconds = to->seconds - from->seconds;
  if (from->is_uptime) return seconds;
  if (from->since_epoch && to->since_epoch)
    return *to->since_epoch - *from->since_epoch -
           (from->utc_offset && to->utc_offset ? *to->utc_offset - *from->utc_offset : 0);
  // Most years have no February 29.
  if (from->seconds < 59 * kSecondsPerLogDay && to->seconds >= 60 * kSecondsPerLogDay)
    seconds -= kSecondsPerLogDay;
  return seconds < -kSecondsPerLeapYear / 2 ? seconds + kSecondsPerLeapYear : seconds;
}

}  // namespace o2lab
