// SPDX-License-Identifier: GPL-2.0-or-later
// Installs an external test suite on the nodes, runs it there and fetches the files that it wrote.
#pragma once

#include <string>

#include "caseapi/lab.h"
#include "script/suite_case.h"

namespace o2lab {

/// Mounts a writable copy of the suite's directory on every node. Also installs what MPI needs: an SSH key
/// for logins between nodes, and the host list.
void install_suite(Lab& lab, const fs::path& dir);

/// Returns the script that install_suite() runs on each node. `key` is the private SSH key.
std::string install_suite_script(const fs::path& dir, const std::string& key, int nodes);

/// Returns the shell command that runs the suite on this node, in the suite's directory and with its
/// environment.
std::string suite_command(const SuiteProgram& program, int nodes, int node);

/// Copies the files that the suite wrote in its directory on this node to `into`, except files above 4 MiB.
/// Returns an error text, or an empty string on success.
std::string fetch_written_files(Node& node, const fs::path& into);

}  // namespace o2lab
