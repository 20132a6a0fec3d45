// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, Slot255WithoutLocal, Nightly(), Nodes(2), Until(Ready::heartbeat),
    Guards("a node whose local flag is cleared stops its heartbeat and writes to no other heartbeat slot")) {
  lab.node(1).sh("echo 0 > /sys/kernel/config/cluster/" + lab.topology().cluster + "/node/node1/local");
  // The heartbeat thread of node 1 exits at its next iteration, and node 2 then sees node 1 leave or die.
  lab.wait_until("node 2 to be the only live node", lab.topology().dead_latest() + 10s, [&] {
    const NodeSet live = lab.o2cb().live_nodes(lab.node(2));
    return PredicateResult{live == NodeSet{2}, fmt::format("{} nodes live", live.size())};
  });
  lab.node(1).sh("echo 1 > /sys/kernel/config/cluster/" + lab.topology().cluster + "/node/node1/local");
}

}  // namespace
}  // namespace o2lab
