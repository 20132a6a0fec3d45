// SPDX-License-Identifier: GPL-2.0-or-later
// A case in which `o2member watch` runs on a node that is out of memory.
#include <gtest/gtest.h>

#include "watch_case.h"

namespace o2lab {
namespace failover_watch_memory_cases {

constexpr int kMemoryLeftFreeMib = 16;

LAB_CASE(
    FailoverWatch, MemoryThatIsShortKeepsNobodyWaiting, OnTopology("stack-three-node"), Until(Ready::o2cb),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "o2member watch survives the OOM killer, and still fences a dead node and removes its links in time")) {
  WatchedCluster cluster(lab);
  const Writers writers(lab, 3, 2);
  Node& first = lab.node(1);
  // `o2member watch` needs corosync, which does not protect itself from the OOM killer.
  first.sh("echo -1000 >/proc/$(pidof corosync)/oom_score_adj");
  const size_t before = lab.events().position();
  Undo taken = lab.take_memory(first, kMemoryLeftFreeMib);
  lab.wait_event("the OOM killer on node 1", before, 60s, line_of(1, "Out of memory"));
  const TimePoint killed = lab.kill(lab.node(3));
  // The checks' commands would time out on node 1, so the logs and node 2 must show the recovery first.
  const Duration limit = cluster.watch().unlinked_latest() + WatchedCluster::kMaxRecoveryTime;
  lab.wait_event("node 1 to evict node 3", before, limit, line_of(1, "o2dlm has evicted node 3"));
  wait_replayed(lab, 3, before, WatchedCluster::kMaxRecoveryTime);
  writers.survivor->wait_for(20, WatchedCluster::kMaxRecoveryTime);
  taken.now();
  cluster.expect_recovered(3, before, killed, writers);
  cluster.expect_fence_requester(before, 1, 3);
}

}  // namespace failover_watch_memory_cases
}  // namespace o2lab
