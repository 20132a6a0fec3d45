// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, FcntlLockBeforeFence, OnStack("dlm"), Nightly(),
    Guards(
        "the fcntl lock of an isolated node is granted to another node only after the isolated node is fenced")) {
  const auto held = lab.lock(lab.node(3), "/mnt/lock", LockKind::fcntl);
  held->wait_granted(30s);
  const auto wanted = lab.lock(lab.node(2), "/mnt/lock", LockKind::fcntl);
  lab.let_pass("node 2 waits for the lock", 5s);
  lab.cluster().host_power().set(HostPower::Supply::holds);
  const size_t before = lab.events().position();
  const Undo cut = lab.cut({3}, {1, 2});
  lab.wait_event("a request to fence node 3", before, recovery_latest(lab), is_fence_request);
  lab.let_pass("the fence is still pending", 10s);
  const bool granted_before_fence = wanted->granted();
  auto fence = lab.expect_fence(lab.node(3), Cause::host_power, within(30s));
  lab.cluster().host_power().set(HostPower::Supply::works);
  fence.wait();
  wanted->wait_granted(30s);
  wait_replayed(lab, 3, before, 60s);
  if (granted_before_fence) lab.fail_with_data_corruption("nodes 2 and 3 have one exclusive fcntl lock");
}

}  // namespace
}  // namespace o2lab
