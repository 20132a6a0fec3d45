// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and changes options with a value in the arguments of a command. Both "--name value" and
// "--name=value" are recognised. The arguments after "--" belong to another command, and are left alone.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace o2lab {

/// Returns the value of the first occurrence of the option.
std::optional<std::string> option_value(const std::vector<std::string>& args, const std::string& name);
/// Removes the first occurrence of the option, and returns its value.
std::optional<std::string> take_option(std::vector<std::string>& args, const std::string& name);
/// Adds the option unless it is there.
void set_default_option(std::vector<std::string>& args, const std::string& name, const std::string& value);
/// Replaces all occurrences of the option. An empty value only removes them.
void replace_option(std::vector<std::string>& args, const std::string& name, const std::string& value);

}  // namespace o2lab
