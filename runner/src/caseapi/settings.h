// SPDX-License-Identifier: GPL-2.0-or-later
// The table of settings. One row defines a line of a script's header, an option of `run` and `up`, and a key
// of a topology file, so all three accept the same values.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/units.h"
#include "caseapi/case_spec.h"

namespace o2lab {

struct Setting {
  /// How a header line is told from text that was pasted from a bug report.
  enum class Spelling {
    exact,      ///< logs have similar lines, so a variant or a misplaced line only gets a warning
    loose,      ///< case is ignored, and a misspelt or misplaced line is refused
    free_text,  ///< case is ignored, and the whole rest of the line is the value
  };

  const char* name = nullptr;      ///< the key in a header: "Nodes"; null if only topology files have it
  const char* option = nullptr;    ///< "--nodes", or null
  const char* toml_key = nullptr;  ///< "cluster.nodes", or null
  TomlType toml_type = TomlType::string;
  const char* help = "";
  /// The parsers throw ErrorKind::input. Without `to_case`, `to_topology` is applied to the case's topology.
  void (*to_topology)(const SettingValue&, Topology&) = nullptr;
  void (*to_case)(const SettingValue&, CaseSpec&) = nullptr;
  bool accumulates = false;   ///< a further value is added, instead of replacing the earlier one
  bool only_scripts = false;  ///< the body of a C++ case depends on the value, so no option may change it
  bool only_reproducers = false;

  Spelling spelling = Spelling::exact;
  const char* default_text = "";  ///< the value without the setting, if that is fixed
  /// A regular expression for the invalid values that are refused in a header. Others are pasted text.
  const char* mistake = nullptr;
  /// A regular expression for the values that identify a misspelt or misplaced line. Null: all valid values.
  const char* typical = nullptr;
  std::vector<std::string> choices = {};  ///< the valid values, if they are names that people may misspell
};

const std::vector<Setting>& all_settings();
/// Returns the row with this Setting::name, or null.
const Setting* find_setting(std::string_view name);

/// Applies a value to a case, and appends it to CaseSpec::settings. Throws ErrorKind::input if it is invalid.
void apply_setting(const SettingValue& value, CaseSpec& spec);
/// Returns why apply_setting() would refuse the value, or an empty string.
std::string setting_error(const SettingValue& value);
/// Applies those of CaseSpec::settings for which CaseSpec has no field.
void apply_settings_to_topology(const CaseSpec& spec, Topology& topology);
/// Returns the last value with this name, or null.
const SettingValue* last_value_of(const std::vector<SettingValue>& values, std::string_view name);

/// Adds mkfs options to earlier ones.
void append_mkfs_options(std::string& options, const std::string& more);
/// The inverse of requirements_as_text(). Throws ErrorKind::input with a message that starts with `source`.
Requirements requirements_from_text(const std::map<std::string, std::string>& settings,
                                    const std::string& source);

}  // namespace o2lab
