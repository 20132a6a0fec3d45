// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "caseapi/lab.h"
#include "script/suite_case.h"

namespace o2lab {

/// Gives every node the folder of the suite, writable, and what MPI needs: a key for SSH from node to node,
/// and the list of hosts.
void bring_suite(Lab& lab, const fs::path& dir);

/// The script that does this on a node. `key`: private, for SSH.
std::string bring_script(const fs::path& dir, const std::string& key, int nodes);

/// The command of the suite for the shell of this node, in its folder and with its environment.
std::string suite_command(const SuiteProgram& program, int nodes, int node);

/// Copies the files that the suite has written below its folder on this node into `into`, except those above
/// 4 MiB. Returns why it could not; empty if it did.
std::string fetch_written(Node& node, const fs::path& into);

}  // namespace o2lab
