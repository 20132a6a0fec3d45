// SPDX-License-Identifier: GPL-2.0-or-later
// The names that options had in earlier releases. They are replaced before a command reads its arguments, so
// the help, the messages and the printed commands have only the current names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace o2lab {

/// Returns the arguments of `command` with each old option replaced by the current one. The words after "--"
/// belong to another program, and are not changed.
std::vector<std::string> with_current_spellings(std::string_view command, std::vector<std::string> arguments);

}  // namespace o2lab
