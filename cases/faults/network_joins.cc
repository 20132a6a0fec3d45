// SPDX-License-Identifier: GPL-2.0-or-later
// A case in which nodes connect, mount and unmount over links that split, delay and lose their messages.
#include <gtest/gtest.h>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "network_case.h"
#include "same_data.h"

namespace o2lab {
namespace network_join_cases {

const NodeSet kAllNodes = {1, 2, 3};
const Links kAllLinks = {{1, 2}, {1, 3}, {2, 1}, {2, 3}, {3, 1}, {3, 2}};

/// Sets options of ip-route(8) for new connections on the cluster network.
void set_route_options(Lab& lab, const std::string& options) {
  on_each(lab.nodes(), [&](Node& node) {
    node.sh(fmt::format("set -- $(ip route show root 10.77.0.0/16); ip route change $1 dev $3 {}", options));
  });
}

/// Checks that the o2net connections of node 2, one accepted and one initiated, have received on average at
/// most `max_bytes` in a segment.
void expect_small_segments(Lab& lab, int64_t max_bytes) {
  static const Pattern counts(R"(bytes_received:(\d+) .*data_segs_in:(\d+))");
  int connections = 0;
  for (const std::string& line : split_lines(lab.node(2).sh("ss -tin '( sport = 7777 or dport = 7777 )'")))
    if (const auto match = counts.find_first(line)) {
      ++connections;
      EXPECT_LE(std::stoll(match->groups[1]), max_bytes * std::stoll(match->groups[2])) << line;
    }
  EXPECT_EQ(connections, 2);
}

/// The handshake has 32 bytes and the header of a message 24. No MTU is small enough to split them.
void connect_with_tiny_window(Lab& lab) {
  lab.step("connect with a receive window of 20 bytes");
  set_route_options(lab, "window 20");
  const size_t before = lab.events().position();
  lab.o2cb().start_heartbeat_everywhere(lab.nodes());
  // No node joins a domain here. TCP sends five such segments in a second, so a join would seem idle to
  // o2net.
  lab.let_pass("the nodes exchange keepalives", lab.topology().idle_timeout + 1s);
  expect_small_segments(lab, 20);
  expect_connections_kept(lab, before);
  EXPECT_TRUE(lab.events().since(before, line_of(0, "has been idle for")).empty());
  on_each(lab.nodes(), [&](Node& node) { lab.o2cb().stop_heartbeat(node); });
}

void expect_members(Lab& lab, const NodeSet& members) {
  lab.o2cb().wait_domain(lab.nodes(members), members, Deadline::in(30s));
}

void join_and_leave(Lab& lab) {
  const auto mount = [&](Node& node) { lab.o2cb().mount(node); };
  const auto umount = [&](Node& node) { lab.o2cb().umount(node); };
  lab.step("two nodes join at once");
  // Node 1 becomes the master of the locks of the system files and of the files below.
  mount(lab.node(1));
  lab.node(1).sh("cd /mnt; echo 1 >log; flock lock true");
  on_each(lab.nodes({2, 3}), mount);
  expect_members(lab, kAllNodes);
  for (const int node : {2, 3}) lab.node(node).sh(fmt::format("echo {} >>/mnt/log", node));
  auto held = lab.lock(lab.node(2), "/mnt/lock");
  held->wait_granted(60s);
  auto wanted = lab.lock(lab.node(3), "/mnt/lock");

  lab.step("the master leaves and joins again");
  umount(lab.node(1));
  expect_members(lab, {2, 3});
  lab.node(2).sh("echo 4 >>/mnt/log");
  mount(lab.node(1));
  expect_members(lab, kAllNodes);
  EXPECT_FALSE(wanted->granted()) << "node 3 has the lock that node 2 holds";
  held.reset();
  wanted->wait_granted(60s);
  EXPECT_EQ(lab.node(1).run("o2work lock /mnt/lock --try").exit_status, 1) << "node 3 holds the lock";
  wanted.reset();
  lab.node(3).sh("echo 5 >>/mnt/log");
  expect_small_segments(lab, 48);

  lab.step("two nodes leave at once");
  on_each(lab.nodes({2, 3}), umount);
  expect_members(lab, {1});
  expect_same_data(lab, lab.node(1).sh("flock /mnt/lock cat /mnt/log"), "1\n2\n3\n4\n5\n", "the shared file");
}

/// Runs `command` on node 2, which gets no answer from node 1 at first. Node 1 must then have `members` in
/// its lock domain.
void run_during_outage(Lab& lab, const std::string& command, const std::string& members) {
  lab.step("an outage delays " + command);
  // On a busy host, the command may send its first message only after this short outage.
  Undo cut = lab.cut({1}, {2}).may_miss();
  const auto process = lab.node(2).start(command);
  lab.let_pass("the link is down", lab.topology().idle_timeout / 6);
  EXPECT_TRUE(process->running()) << command << " has not waited for node 1";
  cut.now();
  process->wait(Deadline::in(60s)).check();
  EXPECT_EQ(lab.node(1).sh("grep '^Domain Map' /sys/kernel/debug/o2dlm/outage/dlm_state"),
            fmt::format("Domain Map: {} \n", members));
}

LAB_CASE(
    Network, JoinAndLeaveOverABadLinkWithASmallMtu, OnStack("o2cb"), Until(Ready::o2cb),
    Guards(
        "nodes connect, mount and unmount, and locks keep their holders, when every message arrives in pieces that are delayed, reordered or lost")) {
  connect_with_tiny_window(lab);
  // A short retransmission timeout keeps a run of losses far below the idle timeout.
  set_route_options(lab, "mtu lock 100 advmss 60 rto_min 40ms");
  lab.o2cb().start_heartbeat_everywhere(lab.nodes());
  const size_t before = lab.events().position();
  const LinkCounters counters(lab, kAllLinks);
  Undo bad = lab.degrade_links(
      kAllLinks, {.loss = 0.03, .delay = 10ms, .jitter = 5ms, .match = LinkPolicy::Match::tcp_port});
  join_and_leave(lab);
  counters.expect_each("lost", &LinkStats::lost);
  bad.now();
  lab.node(1).sh("mkdir /dlm/outage");
  run_during_outage(lab, "mkdir /dlm/outage", "1 2");
  run_during_outage(lab, "rmdir /dlm/outage", "1");
  lab.node(1).sh("rmdir /dlm/outage");
  set_route_options(lab, "");
  expect_connections_kept(lab, before);
  EXPECT_TRUE(lab.events().since(before, line_of(0, "Begin recovery")).empty())
      << "a node was taken for dead";
}

}  // namespace network_join_cases
}  // namespace o2lab
