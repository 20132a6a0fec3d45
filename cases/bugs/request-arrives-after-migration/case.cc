// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/triggers.h"

namespace o2lab {
namespace {

FaultTrigger about_lock(const std::string& message) {
  return before_message(message).with("lock=lock");
}

LAB_CASE(
    Bug, RequestArrivesAfterMigration, Nightly(), Nodes(3), OnTopology("kernel-defaults"),
    Guards(
        "a lock request succeeds although the master migrates the resource while the request is in transit")) {
  // Node 3 leaves a domain of dlmfs, because an unmount would wait for the held messages with other
  // resources.
  for (Node* node : lab.nodes()) node->sh("mkdir /dlm/domain");
  lab.node(3).sh(": >>/dlm/domain/lock");
  // Node 2 remembers the master for a few seconds, so its next request needs no search.
  lab.node(2).sh(": >>/dlm/domain/lock && rm /dlm/domain/lock");
  lab.node(1).sh(": >>/dlm/domain/lock");

  const TriggeredFault migration = lab.hold_at(about_lock("MIG_LOCKRES").from(3));
  const TriggeredFault request = lab.hold_at(about_lock("CREATE_LOCK").from(2));
  const TriggeredFault purge = lab.hold_at(about_lock("DEREF_LOCKRES").from(3));
  const auto leaving = lab.node(3).start("rm /dlm/domain/lock && rmdir /dlm/domain");
  migration.wait(30s);
  const auto locking = lab.node(2).start(": >>/dlm/domain/lock");
  request.wait(30s);
  migration.release();
  purge.wait(30s);

  lab.step("deliver the request to the old master");
  const TriggeredFault reply = lab.hold_at(about_lock("CREATE_LOCK").reply().from(3));
  request.release();
  reply.wait(30s);
  reply.release();
  purge.release();
  lab.wait_until("node 3 to leave the domain, and node 2 to get the lock", 30s, [&] {
    return PredicateResult{!leaving->running() && !locking->running(), "one of them still waits"};
  });
  leaving->wait(Deadline::in(1s)).check();
  locking->wait(Deadline::in(1s)).check();
  for (Node* node : lab.nodes({1, 2})) node->sh("rm /dlm/domain/lock && rmdir /dlm/domain");
}

}  // namespace
}  // namespace o2lab
