// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which a node is frozen and later resumes. The clocks of the node stop too, so the node cannot
// notice the pause.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "disk_case.h"
#include "disk_held.h"
#include "stack/o2cb_events.h"

namespace o2lab {
namespace node_pause_cases {

LAB_CASE(
    NodePause, BrieflyFencesNobody, Nightly(),
    Guards(
        "a node frozen for less than every timeout keeps its connections, is not declared dead, and resumes work")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const auto other = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 60s);
  const size_t since = lab.events().position();
  const TimePoint before = Clock::now();
  {
    const Undo paused = lab.pause(lab.node(3));
    lab.let_pass("node 3 is frozen", lab.stack().bounds().harmless_pause);
  }
  writer->wait_for(20, 60s);
  other->wait_for(5, 60s);
  EXPECT_GE(writer->longest_stall(before), lab.stack().bounds().harmless_pause) << "node 3 was not frozen";
  writer->stop();
  other->stop();
  EXPECT_EQ(lab.stack().members(lab.node(1), 0), (NodeSet{1, 2, 3}));
  expect_connections_kept(lab, since);
  expect_all_alive(lab, since);
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(
    NodePause, JustUnderTheDeadTimeIsMissedByNobody, OnStack("o2cb"), Nightly(),
    Guards("a node frozen for slightly less than its dead time is not declared dead, and resumes work")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  writer->wait_for(5, 60s);
  const Duration pause_for = max_undetected_pause(lab);
  lab.wait_heartbeat_write(lab.node(3));
  const size_t before = lab.events().position();
  const TimePoint since = Clock::now();
  {
    const Undo paused = lab.pause(lab.node(3));
    lab.let_pass("node 3 is frozen", pause_for);
  }
  writer->wait_for(20, 60s);
  lab.wait_heartbeat_write(lab.node(3));
  EXPECT_GE(longest_heartbeat_gap(lab, lab.node(3), since), pause_for)
      << "the heartbeat of node 3 did not stop";
  lab.let_pass("time for a quorum decision", lab.topology().quorum_decision_latest());
  expect_all_alive(lab, before);
  lab.o2cb().wait_connected(lab.nodes(), {1, 2, 3}, Deadline::in(30s));
  writer->stop();
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(
    NodePause, JustOverTheDeadTimeIsMissedAndBackAgain, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
    Guards(
        "a node frozen past its dead time is declared dead in time, and is live and connected again once it resumes")) {
  require_o2cb_events(lab.nodes());
  const HeartbeatRegion region = lab.heartbeat_region();
  lab.wait_heartbeat_write(lab.node(3));
  const size_t before = lab.events().position();
  {
    const Undo paused = lab.pause(lab.node(3));
    const auto last_write = lab.last_heartbeat_write(lab.node(3), region, Clock::now());
    ASSERT_TRUE(last_write) << "no heartbeat write of node 3 in its disk log";
    for (const int observer : {1, 2}) {
      const Event down = lab.wait_node_event(observer, 3, "down", before, lab.topology().dead_latest() + 10s);
      lab.interval(fmt::format("node{}: last heartbeat write of node3 to its down event", observer),
                   down.at - *last_write,
                   between(lab.topology().dead_time() - 500ms, lab.topology().dead_latest() + kHostSlack));
    }
  }
  for (const int observer : {1, 2})
    lab.wait_node_event(observer, 3, "up", before, lab.topology().dead_latest());
  lab.o2cb().wait_live(lab.nodes(), {1, 2, 3}, Deadline::in(lab.topology().dead_latest()));
  lab.let_pass("time for a quorum decision", lab.topology().quorum_decision_latest());
  lab.o2cb().wait_connected(lab.nodes(), {1, 2, 3}, Deadline::in(30s));
  EXPECT_EQ(lab.survivors().size(), 3u);
  expect_not_declared_dead(lab, {1, 2}, before);
}

LAB_CASE(
    NodePause, PastTheIdleTimeoutFencesNobody, OnStack("o2cb"), Nightly(),
    OnTopology("three-node-idle-first"),
    Guards(
        "a node frozen longer than the idle timeout, but less than its dead time, reconnects and is not fenced")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  writer->wait_for(5, 60s);
  const size_t before = lab.events().position();
  {
    const Undo paused = lab.pause(lab.node(3));
    for (const int peer : {1, 2})
      lab.wait_event(fmt::format("node {} to report node 3 as idle", peer), before,
                     lab.topology().idle_timeout + 30s,
                     line_of(peer, "(num 3) at 10.77.0.3:7777 has been idle"));
  }
  writer->wait_for(20, 60s);
  lab.let_pass("time for a quorum decision", lab.topology().quorum_decision_latest());
  lab.o2cb().wait_connected(lab.nodes(), {1, 2, 3}, Deadline::in(30s));
  EXPECT_EQ(lab.survivors().size(), 3u);
  writer->stop();
  lab.check_appended(lab.node(2), *writer);
}

LAB_CASE(
    NodePause, PastEveryTimeoutGoesOnWriting, OnStack("o2cb"), WithoutUmount(),
    Guards(
        "the audit reports a node that was frozen, recovered by the others, and then resumes writing to the disk")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const auto survivor = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(20, 60s);
  survivor->wait_for(5, 60s);
  const HeartbeatRegion region = lab.heartbeat_region();
  lab.expect_audit("no_write_after_fence", "node3 wrote to shared0 after node");
  const size_t before = lab.events().position();
  {
    const Undo paused = lab.pause(lab.node(3));
    wait_replayed(lab, 3, before, lab.topology().dead_latest() + 60s);
    survivor->wait_for(5, 60s);
    // From here on node 3 and the others write to the same volume without locking, so kernel reports are
    // expected.
    lab.record().tolerate_reports("");
    lab.step("resume node 3");
  }
  wait_done_write(lab, lab.node(3), region, Clock::now(), 60s);
}

LAB_CASE(
    NodePause, PastEveryTimeoutIsPoweredOffByItsManager, Nightly(), UserMode(), Part("10"),
    Guards(
        "in user mode, a frozen node is recovered only after it is powered off and its links are removed")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const auto survivor = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(20, 60s);
  const size_t before = lab.events().position();
  const auto is_replay = line_of(0, "replay journal (node 3");
  {
    const Undo paused = lab.pause(lab.node(3));
    lab.let_pass("wait past every timeout of disk heartbeat",
                 lab.topology().dead_latest() + lab.topology().quorum_decision_latest());
    EXPECT_TRUE(lab.events().since(before, is_replay).empty())
        << "node 3 was recovered before its links were removed";
    lab.step("power off node 3, then remove its links");
    lab.kill(lab.node(3));
  }
  remove_links_of(lab, 3);
  lab.wait_event("a survivor to replay the journal of node 3", before, 60s, is_replay);
  lab.o2cb().wait_domain(lab.nodes({1, 2}), {1, 2}, Deadline::in(60s));
  survivor->wait_for(10, 60s);
  survivor->stop();
  lab.check_appended(lab.node(2), *writer);
}

}  // namespace node_pause_cases
}  // namespace o2lab
