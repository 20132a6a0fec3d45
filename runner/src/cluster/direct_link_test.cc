// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/direct_link.h"

#include <gtest/gtest.h>

#include <fstream>

#include "base/error.h"
#include "base/files/paths.h"

namespace o2lab {
namespace direct_link_test {

TEST(DirectLinkTest, OnlyNodeOneListens) {
  const DirectLink link("/nonexistent/wire");
  for (const int number : {1, 2}) {
    NodePlan node;
    node.number = number;
    link.attach(node);
    EXPECT_EQ(node.cluster_socket, "/nonexistent/wire");
    EXPECT_EQ(node.cluster_listens, number == 1);
  }
}

TEST(DirectLinkTest, NodeTwoWaitsForTheSocketAndTheDestructorRemovesIt) {
  const fs::path dir = make_runtime_dir();
  WaitHub hub;
  {
    const DirectLink link(dir / "wire");
    EXPECT_NO_THROW(link.wait_until_connectable(hub, 1, Deadline::in_host_time(20ms)));
    EXPECT_THROW(link.wait_until_connectable(hub, 2, Deadline::in_host_time(20ms)), Error);
    std::ofstream(dir / "wire").flush();
    EXPECT_NO_THROW(link.wait_until_connectable(hub, 2, Deadline::in_host_time(5s)));
  }
  EXPECT_FALSE(fs::exists(dir / "wire"));
  fs::remove_all(dir);
}

}  // namespace direct_link_test
}  // namespace o2lab
