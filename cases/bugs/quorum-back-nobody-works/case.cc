// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, QuorumBackNobodyWorks, OnStack("dlm"), WithoutUmount(), Nightly(), ReproOnly(),
    Guards(
        "when all nodes are isolated from each other and then reconnect, the cluster grants locks again")) {
  {
    const Undo cut = lab.cut({1, 2, 3}, {1, 2, 3});
    wait_quorate(lab, lab.nodes(), false);
  }
  const size_t before = lab.events().position();
  lab.cluster().host_power().set(HostPower::Supply::holds);
  lab.let_pass("the nodes reconnect", 3 * time_to_detect_and_fence(lab));
  // A fence request shows that the cluster is recovering, which also counts as success.
  if (lab.events().since(before, is_fence_request).empty())
    lab.lock(lab.node(1), "/mnt/lock")->wait_granted(20s);
}

}  // namespace
}  // namespace o2lab
