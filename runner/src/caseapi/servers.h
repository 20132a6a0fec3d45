// SPDX-License-Identifier: GPL-2.0-or-later
// Support for cases with Nodes(0), which run on the plain Debian servers of images/cloud/servers.sh instead
// of lab nodes. The case's name is the Debian release. A case has three servers, or two if its name starts
// with TwoOf.
#pragma once

#include <string>

#include "caseapi/lab.h"

namespace o2lab {

/// The maximum number of Debian server VMs that one case starts.
inline constexpr int kMaxDebianServers = 3;
inline constexpr int kServers = kMaxDebianServers;  ///< name in earlier releases
/// The time limit of the test script. Without KVM, its many reboots can take longer than the limit of other
/// cases, to which this one is therefore added.
inline constexpr Duration kServersTimeout = std::chrono::hours(6);

/// Returns a one-line reason why this host cannot run the servers of the case. The result is empty if it can,
/// or if the case uses no servers.
std::string servers_unavailable_reason(const CaseSpec& spec);
/// The name of servers_unavailable_reason() in earlier releases.
inline std::string lacks_servers(const CaseSpec& spec) {
  return servers_unavailable_reason(spec);
}

/// Runs all steps of images/cloud/servers_test.sh, searches the servers' consoles for kernel reports, and
/// checks the volume after the servers have shut down.
void test_servers(Lab& lab);

}  // namespace o2lab
