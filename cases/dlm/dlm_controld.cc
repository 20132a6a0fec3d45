// SPDX-License-Identifier: GPL-2.0-or-later
// The stack controld: Pacemaker starts dlm_controld, mounts the volume and fences.
#include "dlm_case.h"
#include "pacemaker_case.h"
#include "sbd.h"

namespace o2lab {
namespace dlm_controld_cases {

/// Pacemaker reports a resource as no longer started as soon as its stop has begun.
void wait_idle(Lab& lab) {
  lab.node(1).sh("crm_resource --wait", PacemakerCase::kMoved);
}

LAB_CASE(
    Controld, CutOffIsFencedRecoveredAndMountedAgain, OnStack("controld"), Nightly(), TakesLong(),
    Guards(
        "Pacemaker fences a node that is cut off, the DLM recovers it only then, and Pacemaker mounts the volume when it is back")) {
  PacemakerCase managed(lab);
  DlmVictim victim(lab);
  {
    auto fence = expect_end_of_cut_off(lab, lab.node(3));
    const Undo cut = lab.cut({3}, {1, 2});
    fence.wait();
  }
  victim.expect_recovered({1, 2}, recovery_latest(lab));
  lab.step("restart node 3");
  lab.restart(lab.node(3));
  managed.pacemaker().wait_started("volume0", {1, 2, 3}, PacemakerCase::kMoved);
  keep_working(lab);
  managed.let_go();
}

LAB_CASE(Controld, StandbyLeavesInOrder, OnStack("controld"), Nightly(),
         Guards("a node in standby unmounts and ends its dlm_controld, and is not fenced")) {
  PacemakerCase managed(lab);
  const size_t before = lab.events().position();
  managed.pacemaker().standby(lab.node(3), true);
  wait_idle(lab);
  lab.stack().wait_members(lab.nodes({1, 2}), {1, 2}, Deadline::in(30s));
  EXPECT_FALSE(lab.node(3).run("pidof dlm_controld").ok());
  keep_working(lab, lab.nodes({1, 2}));
  expect_nobody_fenced(lab, before);
  managed.let_go();
}

LAB_CASE(
    Controld, CutOffIsPoisonedBeforeItsLocksGo, OnStack("controld"), OnFileSystem("ocfs2"), Volumes(2),
    Nightly(), TakesLong(),
    Guards(
        "with sbd in place of a power switch, a node that is cut off resets itself at its poison pill, and the DLM recovers it only after sbd's message timeout")) {
  PacemakerCase managed(lab);
  lab.step("give the second disk to sbd");
  lab.node(1).sh(
      "crm_resource --resource volume1-clone --meta --set-parameter target-role --parameter-value Stopped",
      Corosync::kCommand);
  wait_idle(lab);
  Sbd sbd(lab);
  managed.pacemaker().add_resource(stack_config::poison_pills(lab.cluster().size(), Sbd::kDevice));
  lab.node(1).sh("cibadmin --delete --xml-text '<primitive id=\"power\"/>'", Corosync::kCommand);
  wait_idle(lab);
  DlmVictim victim(lab);
  auto fence = lab.expect_fence(lab.node(3), Cause::poison_pill, within(lab.stack().bounds().dead_latest));
  const Undo cut = lab.cut({3}, {1, 2});
  fence.wait();
  victim.expect_recovered({1, 2}, recovery_latest(lab));
  expect_nobody_fenced(lab, victim.since());
  managed.let_go();
  sbd.end();
}

}  // namespace dlm_controld_cases
}  // namespace o2lab
