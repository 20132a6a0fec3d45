// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Joins the words that the user typed after -- to a command for the node's shell.
std::string remote_command(const std::vector<std::string>& words);

}  // namespace o2lab
