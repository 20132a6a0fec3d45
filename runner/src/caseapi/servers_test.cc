// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/servers.h"

#include <gmock/gmock.h>

namespace o2lab {
namespace servers_tests {

TEST(ServersTest, OnlyACaseWithZeroNodesNeedsServers) {
  CaseSpec spec;
  spec.name = "Nowhere";
  EXPECT_EQ(servers_unavailable_reason(spec), "");
  spec.nodes = 0;
  EXPECT_THAT(servers_unavailable_reason(spec),
              testing::AnyOf("needs root, to make a network for its servers",
                             "needs its servers: make servers RELEASE=nowhere"));
}

}  // namespace servers_tests
}  // namespace o2lab
