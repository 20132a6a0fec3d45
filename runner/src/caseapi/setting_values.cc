// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/setting_values.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/text/toml_reader.h"
#include "base/text/units.h"
#include "base/text/valid_text.h"
#include "kernel/kernel_argument.h"

namespace o2lab {

[[noreturn]] static void reject_setting_text(const SettingValue& value, const std::string& expected) {
  reject_setting(value, fmt::format("\"{}\": use {}", to_truncated_line(value.text, 60), expected));
}

void reject_setting(const SettingValue& value, std::string_view cause) {
  fail(ErrorKind::input, "{}: {}", value.place.empty() ? value.name : value.place, cause);
}

void reject_setting_if(const SettingValue& value, std::string_view error) {
  if (!error.empty()) reject_setting(value, error);
}

int number_of(const SettingValue& value, int min, int max) {
  const std::optional<int> number = parse_number<int>(value.text);
  if (!number || *number < min || *number > max)
    reject_setting_text(value, fmt::format("a number from {} to {}", min, max));
  return *number;
}

uint64_t size_of(const SettingValue& value, uint64_t min, uint64_t max) {
  const std::optional<uint64_t> bytes = parse_size_with_unit(value.text);
  if (!bytes || *bytes < min || *bytes > max)
    reject_setting_text(value, fmt::format("a size from {} to {}, in whole MiB and with its unit",
                                           format_toml_size(min), format_toml_size(max)));
  return *bytes;
}

Duration duration_of(const SettingValue& value, Duration min, Duration max) {
  const std::optional<Duration> time = parse_time_with_unit(value.text);
  if (!time || *time < min || *time > max)
    reject_setting_text(value, fmt::format("a time from {} to {}, with the unit ms, s or min",
                                           format_toml_duration(min), format_toml_duration(max)));
  return *time;
}

std::string choice_of(const SettingValue& value, const std::vector<std::string>& choices) {
  std::string word = lower_case(value.text);
  if (std::ranges::count(choices, word) > 0) return word;
  reject_setting_text(value, fmt::format("{}{}{}", fmt::join(choices.begin(), choices.end() - 1, ", "),
                                         choices.size() > 1 ? " or " : "", choices.back()));
}

fs::path path_of(const SettingValue& value) {
  if (value.text.empty()) reject_setting(value, "the value is missing");
  return fs::absolute(value.directory / value.text);
}

std::string kernel_name_of(const SettingValue& value, const std::string& text) try {
  return resolve_kernel_argument(text, value.directory).name();
} catch (const Error& error) {
  fail(error.kind(), "{}: {}", value.place, error.what());
}

}  // namespace o2lab
