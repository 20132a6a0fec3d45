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
  // The second heartbeat region keeps node 1 from declaring node 2 down. A down event would wait for the
  // running o2hb message handler, and so hide the race.
  lab.o2cb().stop_heartbeat(lab.node(1), 0);
  // slow-handler.patch delays the kernel's o2hb message handler, which therefore runs for another fifteen
  // seconds.
  lab.let_pass("time for the handler to end", 16s);
}

}  // namespace
}  // namespace o2lab
