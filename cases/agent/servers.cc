// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that install the packages from `make packages` on plain Debian servers, following the manual page.
// They then cut the power of one server, update the servers, and remove the packages.
#include "caseapi/servers.h"

namespace o2lab {
namespace servers_cases {

LAB_CASE(
    Servers, Bookworm, Nodes(0), Until(Ready::booted), FreshNodes(), RealTime(), TakesLong(),
    OnKernel("stock"), Nightly(),
    Guards(
        "servers with Debian 12 and our packages survive a power cut, updates and the removal of the packages")) {
  test_servers(lab);
}

LAB_CASE(
    Servers, Trixie, Nodes(0), Until(Ready::booted), FreshNodes(), RealTime(), TakesLong(), OnKernel("stock"),
    Nightly(),
    Guards(
        "servers with Debian 13 and our packages survive a power cut, updates and the removal of the packages")) {
  test_servers(lab);
}

LAB_CASE(
    Servers, TwoOfBookworm, Nodes(0), Until(Ready::booted), FreshNodes(), RealTime(), TakesLong(),
    OnKernel("stock"), Nightly(),
    Guards(
        "two servers with Debian 12 survive a power cut and a network partition, and the routine operations from the manual page work on them")) {
  test_servers(lab);
}

}  // namespace servers_cases
}  // namespace o2lab
