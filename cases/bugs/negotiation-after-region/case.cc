// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, NegotiationAfterRegion, Nightly(), Nodes(2), Volumes(2), OnTopology("patient-three-node"),
    Until(Ready::heartbeat),
    Guards(
        "a heartbeat region can be removed while a write timeout negotiation message of another node is being handled")) {
  const size_t before = lab.events().position();
  {
    const Undo hung = lab.hang_disk(lab.node(2));
    lab.wait_event("node 1 to receive a negotiation message", before, 2 * lab.topology().write_timeout(),
                   line_of(1, "receive negotiate timeout message from node 2"));
  }
  // The second region keeps node 2 live on node 1. A down event for node 2 would wait for the handler and
  // hide the race.
  lab.o2cb().stop_heartbeat(lab.node(1), 0);
  // With slow-handler.patch the handler runs for another fifteen seconds.
  lab.let_pass("time for the handler to end", 16s);
}

}  // namespace
}  // namespace o2lab
