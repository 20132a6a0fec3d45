// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/units.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/text/strings.h"

namespace o2lab {

namespace {

struct UnitSuffix {
  const char* spellings;  ///< in lower case, separated by spaces
  double factor;
};

std::optional<uint64_t> parse_number_with_unit(std::string_view text,
                                               std::initializer_list<UnitSuffix> units) {
  if (text.empty() || text.front() < '0' || text.front() > '9') return {};
  double number = 0;
  const auto [end, error] =
      std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  if (error != std::errc()) return {};
  const std::string unit = lower_case(trimmed(text.substr(static_cast<size_t>(end - text.data()))));
  for (const UnitSuffix& known : units) {
    if (std::ranges::count(split_words(known.spellings), unit) == 0) continue;
    const double value = number * known.factor;
    // The limit leaves room for the conversion to bytes or nanoseconds.
    if (value > 1e12 || std::abs(value - std::round(value)) > 1e-6) return {};
    return static_cast<uint64_t>(std::llround(value));
  }
  return {};
}

}  // namespace

std::optional<uint64_t> parse_size_with_unit(std::string_view text) {
  const auto mib = parse_number_with_unit(text, {{"m mb mib", 1}, {"g gb gib", 1024}, {"t tb tib", 1 << 20}});
  return mib ? std::optional(*mib << 20) : std::nullopt;
}

std::optional<Duration> parse_time_with_unit(std::string_view text) {
  const auto ms = parse_number_with_unit(text, {{"ms", 1},
                                                {"s sec secs second seconds", 1000},
                                                {"m min minute minutes", 60'000},
                                                {"h hour hours", 3'600'000}});
  return ms ? std::optional<Duration>(std::chrono::milliseconds(*ms)) : std::nullopt;
}

}  // namespace o2lab
