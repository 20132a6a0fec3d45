// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/duration_option.h"

#include <cmath>

#include "base/error.h"
#include "base/text/option_words.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

/// A number without a unit is in seconds. Returns nothing for invalid text.
std::optional<Duration> parse_duration_option(const std::string& text) {
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  if (end == text.c_str() || !std::isfinite(number)) return {};
  while (*end == ' ') ++end;
  const std::string unit = end;
  const double seconds = unit.empty() || unit == "s"    ? 1
                         : unit == "ms"                 ? 0.001
                         : unit == "min" || unit == "m" ? 60
                         : unit == "h"                  ? 3600
                                                        : 0;
  if (seconds == 0 || std::abs(number * seconds) > 1e8) return {};
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(number * seconds));
}

/// Parses "6h", "1h30m" or "45s". Returns nothing for any other text, and for a sum of zero.
std::optional<Duration> parse_hours_minutes_seconds(const std::string& text) {
  constexpr std::pair<char, Duration> kUnits[] = {{'h', 1h}, {'m', 1min}, {'s', 1s}};
  constexpr unsigned kMaxNumber = 999999;
  std::string_view rest = text;
  Duration budget{};
  for (const auto& [letter, unit] : kUnits) {
    const size_t end = rest.find(letter);
    const std::optional<unsigned> number = parse_number<unsigned>(rest.substr(0, end));
    if (end == std::string_view::npos || !number || *number > kMaxNumber) continue;
    budget += *number * unit;
    rest.remove_prefix(end + 1);
  }
  return rest.empty() && budget != Duration::zero() ? std::optional(budget) : std::nullopt;
}

}  // namespace

std::optional<Duration> parse_budget(const std::string& text) {
  if (text == "none") return std::nullopt;
  const std::optional<Duration> budget = parse_hours_minutes_seconds(text);
  if (!budget) fail(ErrorKind::input, "--budget {}: not a duration: write 6h, 1h30m, 45s or none", text);
  return budget;
}

Args::Option add_budget_option(Args& args, std::optional<HostClock::time_point>& end, const char* help) {
  const auto set_end = [&end](const std::string& text) {
    if (const std::optional<Duration> budget = parse_budget(text)) end = HostClock::now() + *budget;
  };
  return args.add_callback<std::string>("--budget", set_end, help).shows_type("TIME");
}

std::optional<std::string> take_budget_argument(std::vector<std::string>& args) {
  return take_option(args, "--budget");
}

Args::Option add_duration_option(Args& args, const char* name, std::optional<Duration>& out,
                                 const char* help) {
  return args
      .add_callback<std::string>(
          name,
          [name, &out](const std::string& text) {
            out = parse_duration_option(text);
            if (!out) out = parse_hours_minutes_seconds(text);
            if (!out)
              fail(ErrorKind::input, "{} {}: invalid duration: use a time such as 50ms, 10s or 2min", name,
                   text);
          },
          help)
      .shows_type("TIME");
}

}  // namespace o2lab
