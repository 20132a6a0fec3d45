// SPDX-License-Identifier: GPL-2.0-or-later
// Reads TOML files that consist of one list of entries, such as expected.toml.
#pragma once

#include <toml++/toml.h>

#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// Returns the [[`name`]] tables of the file. Throws ErrorKind::input if the file contains anything else.
toml::array read_toml_entries(const fs::path& file, const char* name);

/// Throws ErrorKind::input, with `entry_location` in the message, if the value is missing or blank.
std::string required_string(const toml::table& table, const char* key, const std::string& entry_location);

/// Like required_string(), but returns an empty string if the key is missing.
std::string optional_string(const toml::table& table, const char* key, const std::string& entry_location);
/// Like optional_string(), for a regular expression.
std::string optional_pattern(const toml::table& table, const char* key, const std::string& entry_location);
std::vector<std::string> optional_strings(const toml::table& table, const char* key,
                                          const std::string& entry_location);
bool optional_flag(const toml::table& table, const char* key, const std::string& entry_location);

/// Throws ErrorKind::input if the table has a key that is not in `keys`.
void reject_other_keys(const toml::table& table, const std::vector<std::string>& keys,
                       const std::string& entry_location);

}  // namespace o2lab
