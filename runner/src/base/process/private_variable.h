// SPDX-License-Identifier: GPL-2.0-or-later
// Environment variables that configure a library in this process, and that its child processes must not see.
#pragma once

#include <map>
#include <optional>
#include <string>

namespace o2lab {

/// Sets the variable in this process. Programs that Process starts still get its original value. As with
/// setenv(3), no other thread may use the environment during the call.
void set_private_variable(const std::string& name, const std::string& value);

/// Returns the original values of the private variables, or nothing for a variable that was not set.
const std::map<std::string, std::optional<std::string>>& originals_of_private_variables();

}  // namespace o2lab
