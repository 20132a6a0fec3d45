// SPDX-License-Identifier: GPL-2.0-or-later
// Reads TOML files that consist of one list of entries, such as expected.toml.
#pragma once

#include <toml++/toml.h>

#include <string>

#include "base/fd.h"

namespace o2lab {

/// Returns the [[`name`]] tables of the file. Throws ErrorKind::input if the file contains anything else.
toml::array read_toml_entries(const fs::path& file, const char* name);

/// Throws ErrorKind::input, with `entry_location` in the message, if the value is missing or blank.
std::string required_string(const toml::table& table, const char* key, const std::string& entry_location);

}  // namespace o2lab
