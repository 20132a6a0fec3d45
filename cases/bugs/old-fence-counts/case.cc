// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"
#include "cases/pacemaker_case.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, OldFenceCounts, OnStack("controld"), OnFileSystem("ocfs2"), WithoutUmount(), Nightly(), ReproOnly(),
    Guards(
        "a node that was fenced earlier is fenced again before its locks are released, even if the wall clocks were set back in between")) {
  PacemakerCase managed(lab);
  lab.step("node 3 is fenced and comes back");
  lab.kill(lab.node(3));
  lab.restart(lab.node(3));
  managed.pacemaker().wait_started("volume0", {1, 2, 3}, PacemakerCase::kTransitionTimeout);

  std::vector<Undo> steps;
  for (Node* node : lab.nodes()) steps.push_back(lab.step_clock(*node, -1h));
  lab.cluster().host_power().set(HostPower::Supply::holds);
  const size_t before = lab.events().position();
  const Undo cut = lab.cut({3}, {1, 2});
  lab.wait_event("a request to fence node 3", before, recovery_latest(lab), is_fence_request);
  // dlm_controld checks the fence status no earlier than 30 s after the last join.
  lab.let_pass("no recovery before the fence", 35s);
  auto fence = lab.expect_fence(lab.node(3), Cause::host_power, within(30s));
  lab.cluster().host_power().set(HostPower::Supply::works);
  fence.wait();
  wait_replayed(lab, 3, before, recovery_latest(lab));
}

}  // namespace
}  // namespace o2lab
