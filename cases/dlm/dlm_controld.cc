// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for the cluster stack "controld", in which Pacemaker starts dlm_controld, mounts the volume and
// fences nodes.
#include "dlm_case.h"
#include "pacemaker_case.h"
#include "sbd.h"

namespace o2lab {
namespace dlm_controld_cases {

/// Waits until Pacemaker has no pending actions. The status of a resource is not enough, because Pacemaker
/// stops reporting a resource as started as soon as its stop action begins.
void wait_until_pacemaker_idle(Lab& lab) {
  lab.node(1).sh("crm_resource --wait", PacemakerCase::kTransitionTimeout);
}

LAB_CASE(
    Controld, CutOffIsFencedRecoveredAndMountedAgain, OnStack("controld"), Nightly(), TakesLong(),
    Guards(
        "Pacemaker fences a node that is cut off, the DLM recovers it only then, and Pacemaker mounts the volume when it is back")) {
  PacemakerCase managed(lab);
  DlmVictim victim(lab);
  {
    auto fence = expect_isolated_node_fenced(lab, lab.node(3));
    const Undo cut = lab.cut({3}, {1, 2});
    fence.wait();
  }
  victim.expect_recovered({1, 2}, recovery_latest(lab));
  lab.step("restart node 3");
  lab.restart(lab.node(3));
  managed.pacemaker().wait_started("volume0", {1, 2, 3}, PacemakerCase::kTransitionTimeout);
  expect_writable(lab);
  managed.enter_maintenance_mode();
}

LAB_CASE(Controld, StandbyLeavesInOrder, OnStack("controld"), Nightly(),
         Guards("a node in standby unmounts the volume, stops its dlm_controld, and is not fenced")) {
  PacemakerCase managed(lab);
  const size_t before = lab.events().position();
  managed.pacemaker().standby(lab.node(3), true);
  wait_until_pacemaker_idle(lab);
  lab.stack().wait_members(lab.nodes({1, 2}), {1, 2}, Deadline::in(30s));
  EXPECT_FALSE(lab.node(3).run("pidof dlm_controld").ok());
  expect_writable(lab, lab.nodes({1, 2}));
  expect_nobody_fenced(lab, before);
  managed.enter_maintenance_mode();
}

LAB_CASE(
    Controld, CutOffIsPoisonedBeforeItsLocksGo, OnStack("controld"), OnFileSystem("ocfs2"), Volumes(2),
    Nightly(), TakesLong(),
    Guards(
        "with sbd instead of a power switch, an isolated node resets itself when it reads its poison pill, and the DLM recovers it only after sbd's message timeout")) {
  PacemakerCase managed(lab);
  lab.step("give the second disk to sbd");
  lab.node(1).sh(
      "crm_resource --resource volume1-clone --meta --set-parameter target-role --parameter-value Stopped",
      Corosync::kCommandTimeout);
  wait_until_pacemaker_idle(lab);
  Sbd sbd(lab);
  managed.pacemaker().add_resource(stack_config::poison_pills(lab.cluster().size(), Sbd::kDevice));
  lab.node(1).sh("cibadmin --delete --xml-text '<primitive id=\"power\"/>'", Corosync::kCommandTimeout);
  wait_until_pacemaker_idle(lab);
  DlmVictim victim(lab);
  auto fence = lab.expect_fence(lab.node(3), Cause::poison_pill, within(lab.stack().bounds().dead_latest));
  const Undo cut = lab.cut({3}, {1, 2});
  fence.wait();
  victim.expect_recovered({1, 2}, recovery_latest(lab));
  expect_nobody_fenced(lab, victim.since());
  managed.enter_maintenance_mode();
  sbd.stop_all_and_reformat_disk();
}

}  // namespace dlm_controld_cases
}  // namespace o2lab
