// SPDX-License-Identifier: GPL-2.0-or-later
// The parsers for the values of settings. Each throws ErrorKind::input with the place of an invalid value.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "caseapi/case_spec.h"

namespace o2lab {

[[noreturn]] void reject_setting(const SettingValue& value, std::string_view cause);
/// Calls reject_setting() unless `error` is empty.
void reject_setting_if(const SettingValue& value, std::string_view error);

int number_of(const SettingValue& value, int min, int max);
uint64_t size_of(const SettingValue& value, uint64_t min, uint64_t max);
Duration duration_of(const SettingValue& value, Duration min, Duration max);
/// Returns the choice that equals the value, ignoring case.
std::string choice_of(const SettingValue& value, const std::vector<std::string>& choices);
/// Returns an absolute path. A relative one starts at SettingValue::directory.
fs::path path_of(const SettingValue& value);
/// Returns the name of the kernel `text`, which is the value or a part of it.
std::string kernel_name_of(const SettingValue& value, const std::string& text);

}  // namespace o2lab
