// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which lockdep checks the locking of the cluster stack. They need the debug kernel, or a
// kernel of the user that has lockdep (cli/cases/mainline_cases.h).
#include <gtest/gtest.h>

#include "bugs/kernel_bugs.h"
#include "caseapi/lab.h"
#include "workload/operation_log.h"

namespace o2lab {
namespace locking_cases {

// The next two cases skip the umount. On an unpatched kernel, removing the region triggers another lock cycle
// (configfs directory lock, o2nm subsystem mutex, o2net_wq_mutex, o2net workqueue), which they do not test.

LAB_CASE(
    Locking, QuorumLockIsSafeAgainstTheIdleTimer, OnStack("o2cb"), OnKernel("debug"), Part("00", "6.12"),
    WithoutUmount(),
    Guards(
        "the quorum lock is always taken with softirqs disabled, because o2net's idle timer takes it in softirq")) {
  // After a peer is killed, the o2net idle timer of each survivor takes the lock under test. Any lockdep
  // report fails the case.
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  for (const int survivor : {1, 2}) {
    lab.wait_event(fmt::format("node {} to report node 3 as idle", survivor), before,
                   lab.topology().idle_timeout + 15s, line_of(survivor, "has been idle for"));
  }
  lab.o2cb().wait_domain(lab.nodes({1, 2}), {1, 2}, Deadline::in(lab.topology().dead_latest() + 40s));
}

LAB_CASE(
    Locking, O2netDebugLockShutsSoftirqOut, OnStack("o2cb"), OnKernel("debug"), Part("00", "6.12"),
    WithoutUmount(),
    Guards(
        "o2net_debug_lock is always taken with softirqs disabled, because a socket may be freed in softirq")) {
  // /proc/lockdep prints the usage of a class in four columns: hardirq, hardirq read, softirq and softirq
  // read. A '+' in the third column means that the lock was taken with softirqs enabled
  // (Documentation/locking/lockdep-design.rst).
  for (Node* node : lab.nodes()) {
    const std::string line = node->sh("grep -w o2net_debug_lock /proc/lockdep");
    EXPECT_NE(line.find(" +...: "), std::string::npos) << node->name() << ": " << line;
  }
}

LAB_CASE(
    Locking, MmapMakesNoCycleOfLocks, OnStack("o2cb"), OnKernel("debug"), Part("00"),
    Guards(
        "the sockets of o2net have their own lock class, so that page faults on mapped files cause no lockdep report")) {
  // Some operations of the workload use mmap. Any lockdep report fails the case.
  const auto history = lab.history({1, 2, 3}, HistoryPlan{});
  for (const int node : {1, 2, 3}) history->wait_for(node, 15, 120s);
  history->stop();
  // Another fix may give the class another name.
  if (avoid_known_bug(lab, "mmap-lock-cycle")) return;
  for (Node* node : lab.nodes())
    EXPECT_TRUE(node->run("grep -q 'sk_lock-AF_INET-O2NET' /proc/lockdep").ok()) << node->name();
}

LAB_CASE(
    Locking, UmountMakesNoCycleOfLocks, OnStack("o2cb"), OnKernel("debug"), Part("00"),
    Guards(
        "work on o2net's queue takes no configfs lock, because umount and rmdir flush the queue while holding such locks")) {
  // Connecting pins the configfs item of the peer; then every node removes its region. Any lockdep report
  // fails the case.
  lab.o2cb().wait_connected(lab.nodes(), {1, 2, 3}, Deadline::in(lab.topology().idle_timeout + 10s));
  for (Node* node : lab.nodes()) lab.o2cb().umount(*node);
  for (Node* node : lab.nodes()) EXPECT_EQ(lab.o2cb().connected_nodes(*node), NodeSet{}) << node->name();
}

}  // namespace locking_cases
}  // namespace o2lab
