// SPDX-License-Identifier: GPL-2.0-or-later
// Builds the command line that `o2lab exec` and `o2lab shell` send to a node.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Joins the arguments after -- with spaces, without quoting them, as ssh(1) does.
std::string join_remote_command(const std::vector<std::string>& words);

}  // namespace o2lab
