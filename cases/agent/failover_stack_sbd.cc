// SPDX-License-Identifier: GPL-2.0-or-later
// Failover cases with Pacemaker and sbd. The poison pills are on a small dedicated disk (the second volume),
// and each node has a watchdog. The audit fence_before_down finds the pills in the request log of that disk.
#include <gtest/gtest.h>

#include "pacemaker_case.h"
#include "sbd.h"

namespace o2lab {
namespace failover_stack_sbd_cases {

/// Pacemaker with the cloned volume resource and sbd fencing. One writer runs on the node that will be
/// fenced, and one on a node that survives.
struct PacemakerClusterWithSbd {
  PacemakerClusterWithSbd(Lab& lab, int victim, int survivor)
      : sbd(lab),
        stack(lab, stack_config::poison_pills(lab.cluster().size(), Sbd::kDevice)),
        writers(lab, victim, survivor) {}
  Sbd sbd;
  PacemakerStack stack;
  const Writers writers;
};

LAB_CASE(
    FailoverStackSbd, CutOffIsPoisonedBeforeItIsUnlinked, OnTopology("stack-three-node"), Volumes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node that is cut off from both others is reset by an sbd poison pill, and recovered only after sbd's message timeout")) {
  PacemakerClusterWithSbd setup(lab, 3, 1);
  const size_t before = lab.events().position();
  auto fence = lab.expect_fence(lab.node(3), Cause::poison_pill,
                                within(Pacemaker::fenced_latest(lab.cluster().size())));
  const TimePoint begun = Clock::now();
  const Undo cut = lab.cut({3}, {1, 2});
  fence.wait();
  setup.stack.expect_recovered(3, before, begun, setup.writers);
  setup.stack.enter_maintenance_mode();
  setup.sbd.stop_all_and_reformat_disk();
}

LAB_CASE(
    FailoverStackSbd, KilledIsUnlinkedOnceItsWatchdogMustHaveEndedIt, OnTopology("stack-three-node"),
    Volumes(2), Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "a dead node, which cannot react to an sbd poison pill, is recovered only after sbd's message timeout")) {
  PacemakerClusterWithSbd setup(lab, 3, 1);
  const size_t before = lab.events().position();
  const TimePoint killed = lab.kill(lab.node(3));
  setup.stack.expect_recovered(3, before, killed, setup.writers);
  setup.stack.enter_maintenance_mode();
  setup.sbd.stop_all_and_reformat_disk();
}

}  // namespace failover_stack_sbd_cases
}  // namespace o2lab
