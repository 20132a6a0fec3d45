// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include <algorithm>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace {

/// How long a mount waits for connections to all heartbeating nodes (o2cb_cluster_check(),
/// fs/ocfs2/stack_o2cb.c), and how long it takes to start or stop its heartbeat.
constexpr Duration kMountConnectTimeout = 60s;
constexpr Duration kHeartbeatStartStopTime = 20s;

LAB_CASE(
    Bug, NoFenceWithTwoVolumes, Nightly(), Volumes(2), Until(Ready::o2cb),
    Guards(
        "a node that is cut off while it mounts a second volume fences itself once that mount has failed")) {
  // Node 2 shares one volume with node 1 and is about to share the other one with node 3.
  lab.o2cb().mount(lab.node(1), 0);
  lab.o2cb().mount(lab.node(2), 0);
  lab.o2cb().mount(lab.node(3), 1);
  // Node 1 keeps removing files, so that it holds the lock of its orphan directory when the links are cut.
  const auto removing = lab.node(1).start("while touch /mnt/orphan && rm /mnt/orphan; do :; done");
  lab.let_pass("time for node 2 to scan for orphans", 5s);
  lab.step("cut all links, and mount the other volume on node 2");
  const Duration max_decision_delay =
      std::max(lab.topology().quorum_decision_latest(), kMountConnectTimeout + 2 * kHeartbeatStartStopTime);
  auto fence =
      lab.expect_fence(lab.node(2), Cause::quorum,
                       between(lab.topology().quorum_decision_earliest(), max_decision_delay + kHostSlack));
  const Undo cut = lab.cut({1, 2, 3}, {1, 2, 3});
  const std::string second = o2cb_script::mount_point(1);
  const auto mounting = lab.o2cb().begin_mount(lab.node(2), 1);
  fence.wait();
  expect_writable(lab, lab.nodes({1}));
  lab.node(3).sh(fmt::format("touch {0}/after && sync {0}/after", second), 60s);
}

}  // namespace
}  // namespace o2lab
