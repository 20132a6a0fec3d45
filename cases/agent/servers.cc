// SPDX-License-Identifier: GPL-2.0-or-later
// Sets up plain Debian servers with the packages of `make packages` as the manual page says, cuts the power
// of one, updates them, and removes the packages.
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
        "two servers with Debian 12 survive a power cut and a split, and do the daily work of the manual page")) {
  test_servers(lab);
}

}  // namespace servers_cases
}  // namespace o2lab
