// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/request_options.h"

#include <algorithm>
#include <cstdlib>

#include "base/text/pattern.h"
#include "base/text/strings.h"

namespace o2lab {
namespace {

/// Returns the value of the last occurrence of the option `name` in a command line, written as "NAME VALUE"
/// or "NAME=VALUE".
std::optional<std::string> option_value(const std::vector<std::string>& args, const std::string& name) {
  std::optional<std::string> value;
  for (size_t i = 0; i < args.size() && args[i] != "--"; ++i) {
    if (args[i] == name) value = i + 1 < args.size() ? args[i + 1] : "";
    if (args[i].starts_with(name + "=")) value = args[i].substr(name.size() + 1);
  }
  return value;
}

std::optional<double> option_number(const std::vector<std::string>& args, const std::string& name) {
  const std::optional<std::string> value = option_value(args, name);
  return value ? std::optional(std::strtod(value->c_str(), nullptr)) : std::nullopt;
}

/// Returns whether a command line sets the flag `name`. The command-line parser (CLI11) also accepts a flag
/// with a value, such as --no-skips=true or --no-skips=off.
bool has_flag(const std::vector<std::string>& args, const std::string& name) {
  return std::ranges::any_of(args, [&](const std::string& arg) {
    if (!arg.starts_with(name + "=")) return arg == name;
    const std::string value = arg.substr(name.size() + 1);
    return value != "false" && value != "0" && value != "no" && value != "off";
  });
}

bool any_pattern_matches(const std::string& patterns, const std::string& name) {
  for (const std::string& pattern : split_at(patterns, ':'))
    if (wildcard_matches(pattern, name)) return true;
  return false;
}

}  // namespace

int count_rounds(int64_t repeat, int64_t gtest_repeat) {
  return static_cast<int>(gtest_repeat < 0 ? kMaxRounds : std::min(kMaxRounds, repeat * gtest_repeat));
}

bool RunCompletionOptions::filter_selects_case(const std::string& full_name) const {
  const size_t minus = gtest_filter.find('-');
  if (minus == std::string::npos) return any_pattern_matches(gtest_filter, full_name);
  return (minus == 0 || any_pattern_matches(gtest_filter.substr(0, minus), full_name)) &&
         !any_pattern_matches(gtest_filter.substr(minus + 1), full_name);
}

RunCompletionOptions parse_completion_options(const RunRequest& request) {
  const std::vector<std::string>& args = request.args;
  const auto count = [&](const char* name) {
    return static_cast<int64_t>(option_number(args, name).value_or(1));
  };
  const GtestSelection gtest = request.gtest_selection.value_or(GtestSelection{
      option_value(args, "--gtest_filter").value_or("*"), static_cast<int>(count("--gtest_repeat"))});
  RunCompletionOptions out;
  out.rounds = count_rounds(count("--repeat"), gtest.repeat);
  out.gtest_filter = gtest.filter;
  out.fail_on_skipped_cases = has_flag(args, "--no-skips");
  out.repeat_until_failure = has_flag(args, "--until-fail");
  if (const std::optional<double> confidence = option_number(args, "--until-confident"))
    out.rate_estimation = {*confidence,
                           option_number(args, "--within").value_or(RateEstimator::Options().within),
                           option_number(args, "--rate")};
  return out;
}

}  // namespace o2lab
