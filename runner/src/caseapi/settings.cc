// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/settings.h"

#include <algorithm>

#include "base/error.h"
#include "caseapi/setting_values.h"

namespace o2lab {

const Setting* find_setting(std::string_view name) {
  for (const Setting& row : all_settings())
    if (row.name != nullptr && name == row.name) return &row;
  return nullptr;
}

void apply_setting(const SettingValue& value, CaseSpec& spec) {
  const Setting* row = find_setting(value.name);
  if (row == nullptr) reject_setting(value, "no such setting");
  if (row->to_case != nullptr) {
    row->to_case(value, spec);
  } else if (row->to_topology != nullptr) {
    Topology only_to_validate;
    row->to_topology(value, only_to_validate);
  }
  spec.settings.push_back(value);
}

std::string setting_error(const SettingValue& value) try {
  CaseSpec scratch;
  apply_setting(value, scratch);
  return "";
} catch (const Error& error) {
  return error.what();
}

void apply_settings_to_topology(const CaseSpec& spec, Topology& topology) {
  for (const SettingValue& value : spec.settings)
    if (const Setting& row = *find_setting(value.name); row.to_case == nullptr && row.to_topology != nullptr)
      row.to_topology(value, topology);
}

const SettingValue* last_value_of(const std::vector<SettingValue>& values, std::string_view name) {
  const auto found =
      std::find_if(values.rbegin(), values.rend(), [&](const SettingValue& one) { return one.name == name; });
  return found == values.rend() ? nullptr : &*found;
}

void append_mkfs_options(std::string& options, const std::string& more) {
  options += (options.empty() || more.empty() ? "" : " ") + more;
}

Requirements requirements_from_text(const std::map<std::string, std::string>& settings,
                                    const std::string& source) {
  CaseSpec spec;
  for (const auto& [name, text] : settings)
    apply_setting({name, text, fmt::format("{}: {}", source, name)}, spec);
  return spec.requirements;
}

}  // namespace o2lab
