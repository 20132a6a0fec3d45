// SPDX-License-Identifier: GPL-2.0-or-later
// Cases with Nodes(0): their machines are the plain Debian servers of images/cloud/servers.sh, with the
// Debian release that the case is named after. There are three of them, or with TwoOf before the name two.
#pragma once

#include <string>

#include "caseapi/lab.h"

namespace o2lab {

/// Servers of one case.
inline constexpr int kServers = 3;

/// Why the servers of this case cannot run on this host, in one line; empty if they can, or if it has none.
std::string lacks_servers(const CaseSpec& spec);

/// Runs all steps of images/cloud/servers_test.sh, searches the consoles of the servers for kernel reports,
/// and checks their volume once they are off.
void test_servers(Lab& lab);

}  // namespace o2lab
