// SPDX-License-Identifier: GPL-2.0-or-later
// Failover with Pacemaker and sbd: poison pills on a small disk of their own (the second volume) and a
// watchdog on each node. The audit fence_before_down reads the pills from the log of that disk.
#include <gtest/gtest.h>

#include "pacemaker_case.h"
#include "sbd.h"

namespace o2lab {
namespace failover_stack_sbd_cases {

/// Pacemaker with the clone and sbd, and writers on the node that dies and on one that stays.
struct SbdStack {
  SbdStack(Lab& lab, int victim, int stays)
      : sbd(lab),
        stack(lab, stack_config::poison_pills(lab.cluster().size(), Sbd::kDevice)),
        writers(lab, victim, stays) {}
  Sbd sbd;
  Stack stack;
  const Writers writers;
};

LAB_CASE(
    FailoverStackSbd, CutOffIsPoisonedBeforeItIsUnlinked, OnTopology("stack-three-node"), Volumes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node that is cut off from both others is reset by an sbd poison pill, and recovered only after sbd's message timeout")) {
  SbdStack all(lab, 3, 1);
  const size_t before = lab.events().position();
  auto fence = lab.expect_fence(lab.node(3), Cause::poison_pill,
                                within(Pacemaker::fenced_latest(lab.cluster().size())));
  const TimePoint begun = Clock::now();
  const Undo cut = lab.cut({3}, {1, 2});
  fence.wait();
  all.stack.expect_recovered(3, before, begun, all.writers);
  all.stack.let_go();
  all.sbd.end();
}

LAB_CASE(
    FailoverStackSbd, KilledIsUnlinkedOnceItsWatchdogMustHaveEndedIt, OnTopology("stack-three-node"),
    Volumes(2), Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "a dead node, which cannot react to an sbd poison pill, is recovered only after sbd's message timeout")) {
  SbdStack all(lab, 3, 1);
  const size_t before = lab.events().position();
  const TimePoint killed = lab.kill(lab.node(3));
  all.stack.expect_recovered(3, before, killed, all.writers);
  all.stack.let_go();
  all.sbd.end();
}

}  // namespace failover_stack_sbd_cases
}  // namespace o2lab
