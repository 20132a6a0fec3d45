// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that test the configfs interface of user mode one call at a time. The links define the members. Every
// refused call must return its errno and change nothing.
#include <gtest/gtest.h>

#include "base/case_skipped.h"
#include "base/text/strings.h"
#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace membership_user_cases {

std::string configfs_cluster_path(const Lab& lab) {
  return o2cb_script::cluster_dir(lab.topology());
}

std::string configfs_node_path(const Lab& lab, int number) {
  return fmt::format("{}/node/node{}", configfs_cluster_path(lab), number);
}

LAB_CASE(
    MembershipUser, LinkIsUpAndItsRemovalIsDown, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "in user mode, adding a link raises one up event and removing it one down event, before ln or rm returns")) {
  lab.add_nodes(lab.node(1), 2, 3);
  UserRegion a = lab.region(lab.node(1), "A");
  UserRegion b = lab.region(lab.node(1), "B");
  EXPECT_EQ(a.make(), "ok");
  EXPECT_EQ(b.make(), "ok");
  EXPECT_EQ(a.link(2), "ok, A 2 up, global 2 up");
  EXPECT_EQ(b.link(2), "ok, B 2 up");
  EXPECT_EQ(b.link(3), "ok, B 3 up, global 3 up");
  EXPECT_EQ(a.link(1), "ok, A 1 up, global 1 up") << "the local node is a member like any other";
  EXPECT_EQ(lab.o2cb().live_nodes(lab.node(1)), (NodeSet{1, 2, 3}));
  EXPECT_EQ(a.links() + "; " + b.links(), "node1 node2; node2 node3");
  EXPECT_EQ(a.unlink(2), "ok, A 2 down");
  EXPECT_EQ(a.link(2), "ok, A 2 up");
  EXPECT_EQ(b.unlink(2), "ok, B 2 down");
  EXPECT_EQ(a.unlink(2), "ok, A 2 down, global 2 down");
  EXPECT_EQ(a.unlink(2), "ENOENT");
  EXPECT_EQ(a.unlink(1), "ok, A 1 down, global 1 down") << "nothing is mounted, so no fence";
  EXPECT_EQ(a.remove(), "ok");
  EXPECT_EQ(b.unlink(3), "ok, B 3 down, global 3 down");
  EXPECT_EQ(lab.o2cb().live_nodes(lab.node(1)), NodeSet{});
}

LAB_CASE(
    MembershipUser, SecondLinkIsRefused, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards("a second link to the same node, or under a name in use, fails with EEXIST and raises no event")) {
  lab.add_nodes(lab.node(1), 2, 3);
  UserRegion region = lab.region(lab.node(1), "A");
  ASSERT_EQ(region.make(), "ok");
  ASSERT_EQ(region.link(2), "ok, A 2 up, global 2 up");
  EXPECT_EQ(region.link(2), "EEXIST");
  EXPECT_EQ(region.link(3, "node2"), "EEXIST");
  EXPECT_EQ(region.link(2, "again"), "EEXIST");
  EXPECT_EQ(region.link_path(region.path("node2"), "again"), "EEXIST")
      << "a link to the link is a link to the node";
  EXPECT_EQ(region.make(), "EEXIST");
  EXPECT_EQ(region.links(), "node2");
  EXPECT_EQ(lab.o2cb().live_nodes(lab.node(1)), NodeSet{2});
  EXPECT_EQ(region.unlink(2), "ok, A 2 down, global 2 down") << "one link must raise one down event";
}

LAB_CASE(MembershipUser, OnlyNodesCanBeLinked, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
         Guards("a region accepts links to node directories only, and a refused link raises no event")) {
  Node& node = lab.node(1);
  UserRegion region = lab.region(node, "A");
  UserRegion other = lab.region(node, "B");
  ASSERT_EQ(region.make(), "ok");
  ASSERT_EQ(other.make(), "ok");
  const std::string cluster = configfs_cluster_path(lab);
  for (const std::string& target : {region.dir(), other.dir(), cluster, cluster + "/node",
                                    cluster + "/heartbeat", std::string("/sys/kernel/config/cluster")})
    EXPECT_EQ(region.link_path(target, "link"), "EINVAL") << target;
  // configfs itself refuses these targets (get_target() in fs/configfs/symlink.c).
  EXPECT_EQ(region.link_path(cluster + "/node/nobody", "link"), "ENOENT");
  EXPECT_EQ(region.link_path(cluster + "/fence_method", "link"), "ENOTDIR");
  EXPECT_EQ(region.link_path("/sys/kernel/config", "link"), "ENOENT");
  EXPECT_EQ(region.link_path("/sys/kernel", "link"), "EPERM");
  EXPECT_EQ(region.links(), "");
  ConfigCalls calls = lab.calls(node);
  EXPECT_EQ(calls.ln(configfs_node_path(lab, 1), cluster + "/heartbeat/link"), "EPERM")
      << "only a region takes links";
  EXPECT_EQ(calls.ln(configfs_node_path(lab, 1), cluster + "/node/link"), "EPERM");
  EXPECT_EQ(calls.mkdir(region.path("inside")), "EPERM");
  EXPECT_EQ(lab.o2cb().live_nodes(node), NodeSet{});
}

LAB_CASE(MembershipUser, NodeMustBeSetUpToBeLinked, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
         Guards("a node that lacks its number, address or port cannot be linked into a region")) {
  ConfigCalls calls = lab.calls(lab.node(1));
  UserRegion region = lab.region(lab.node(1), "A");
  ASSERT_EQ(region.make(), "ok");
  const std::string dir = configfs_node_path(lab, 2);
  ASSERT_EQ(calls.mkdir(dir), "ok");
  EXPECT_EQ(region.link(2), "EINVAL") << "nothing is set";
  ASSERT_EQ(calls.write(dir + "/ipv4_port", "7777"), "ok");
  EXPECT_EQ(region.link(2), "EINVAL") << "only the port is set";
  ASSERT_EQ(calls.rmdir(dir), "ok");
  ASSERT_EQ(calls.mkdir(dir), "ok");
  ASSERT_EQ(calls.write(dir + "/ipv4_address", o2cb_script::address(2)), "ok");
  EXPECT_EQ(region.link(2), "EINVAL") << "only the address is set";
  EXPECT_EQ(calls.write(dir + "/num", "2"), "EINVAL") << "a number needs address and port";
  ASSERT_EQ(calls.write(dir + "/ipv4_port", "7777"), "ok");
  EXPECT_EQ(region.link(2), "EINVAL") << "no number";
  EXPECT_EQ(region.links(), "");
  ASSERT_EQ(calls.write(dir + "/num", "2"), "ok");
  EXPECT_EQ(region.link(2), "ok, A 2 up, global 2 up");
}

LAB_CASE(
    MembershipUser, ThereIsNoOtherClusterToLinkTo, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "the kernel refuses a second cluster directory, so nodes of another cluster cannot become members")) {
  // A link to a node of another cluster must fail with EPERM, but that cannot be tested while the kernel
  // allows only one cluster.
  ConfigCalls calls = lab.calls(lab.node(1));
  EXPECT_EQ(calls.mkdir("/sys/kernel/config/cluster/other"), "ENOSPC");
  EXPECT_EQ(calls.list("/sys/kernel/config/cluster"), lab.topology().cluster);
}

LAB_CASE(
    MembershipUser, NamesOfRegionsAndLinks, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards("region names can have up to 32 characters, and link names need not match the name of the node")) {
  Node& node = lab.node(1);
  for (const std::string& name : {std::string("a"), std::string(32, 'F'), std::string("-- x")}) {
    UserRegion region = lab.region(node, name);
    EXPECT_EQ(region.make(), "ok") << name;
    EXPECT_EQ(region.links(), "") << name;
    EXPECT_EQ(region.remove(), "ok") << name;
  }
  EXPECT_EQ(lab.region(node, std::string(33, 'F')).make(), "ENAMETOOLONG");
  EXPECT_EQ(lab.region(node, std::string(255, 'F')).make(), "ENAMETOOLONG");
  UserRegion region = lab.region(node, std::string(32, 'R'));
  ASSERT_EQ(region.make(), "ok");
  const std::string up = fmt::format("ok, {0} 1 up, global 1 up", std::string(32, 'R'));
  const std::string down = fmt::format("ok, {0} 1 down, global 1 down", std::string(32, 'R'));
  for (const std::string& name :
       {std::string("x"), std::string(".hidden"), std::string("-f"), std::string("a b"), std::string("node2"),
        std::string("\xc3\xa9"), std::string(255, 'l')}) {
    EXPECT_EQ(region.link(1, name), up) << name;
    EXPECT_EQ(region.links(), name);
    EXPECT_EQ(region.unlink(name), down) << name;
  }
  EXPECT_EQ(region.link(1, std::string(256, 'l')), "ENAMETOOLONG");
}

LAB_CASE(
    MembershipUser, WhatIsLinkedStays, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "a region with links and a linked node cannot be removed, nor its local flag cleared, until the links are gone")) {
  Node& node = lab.node(1);
  lab.add_nodes(node, 2, 2);
  ConfigCalls calls = lab.calls(node);
  UserRegion region = lab.region(node, "A");
  ASSERT_EQ(region.make(), "ok");
  ASSERT_EQ(region.link(1, "me"), "ok, A 1 up, global 1 up");
  ASSERT_EQ(region.link(2), "ok, A 2 up, global 2 up");
  EXPECT_EQ(region.remove(), "ENOTEMPTY");
  EXPECT_EQ(calls.rmdir(configfs_node_path(lab, 1)), "EBUSY");
  EXPECT_EQ(calls.rmdir(configfs_node_path(lab, 2)), "EBUSY");
  EXPECT_EQ(calls.write(configfs_node_path(lab, 1) + "/local", "0"), "EBUSY");
  EXPECT_EQ(calls.read(configfs_node_path(lab, 1) + "/local"), "1\n");
  EXPECT_EQ(calls.rmdir(configfs_cluster_path(lab)), "ENOTEMPTY");
  EXPECT_EQ(region.links(), "me node2");
  EXPECT_EQ(lab.o2cb().live_nodes(node), (NodeSet{1, 2}));
  EXPECT_EQ(region.unlink("me"), "ok, A 1 down, global 1 down");
  EXPECT_EQ(calls.write(configfs_node_path(lab, 1) + "/local", "0"), "ok");
  EXPECT_EQ(region.remove(), "ENOTEMPTY");
  EXPECT_EQ(region.unlink(2), "ok, A 2 down, global 2 down");
  EXPECT_EQ(region.remove(), "ok");
  EXPECT_EQ(calls.rmdir(configfs_node_path(lab, 2)), "ok");
}

LAB_CASE(
    MembershipUser, ManyLinksAreOneEventEach, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "each of fifty links in a region raises exactly one event when it is made and one when it is removed")) {
  Node& node = lab.node(1);
  lab.add_nodes(node, 2, 51);
  UserRegion region = lab.region(node, "A");
  ASSERT_EQ(region.make(), "ok");
  for (int number = 2; number <= 51; ++number)
    EXPECT_EQ(region.link(number), fmt::format("ok, A {0} up, global {0} up", number));
  EXPECT_EQ(lab.o2cb().live_nodes(node).size(), 50u);
  for (int number = 51; number >= 2; --number)
    EXPECT_EQ(region.unlink(number), fmt::format("ok, A {0} down, global {0} down", number));
  EXPECT_EQ(lab.o2cb().live_nodes(node), NodeSet{});
}

LAB_CASE(MembershipUser, LinksBeforeLocalConnectOnceItIsSet, Nodes(2), Until(Ready::o2cb), UserMode(),
         Part("10"),
         Guards("nodes that are linked before the local flag is set connect as soon as it is set")) {
  on_each(lab.nodes(), [&](Node& node) {
    ConfigCalls calls = lab.calls(node);
    EXPECT_EQ(calls.write(configfs_node_path(lab, node.number()) + "/local", "0"), "ok");
    UserRegion region = lab.region(node, "A");
    EXPECT_EQ(region.make(), "ok");
    for (const int number : {3 - node.number(), node.number()})
      EXPECT_EQ(region.link(number), fmt::format("ok, A {0} up, global {0} up", number));
  });
  for (Node* node : lab.nodes()) EXPECT_EQ(lab.o2cb().connected_nodes(*node), NodeSet{}) << node->name();
  on_each(lab.nodes(), [&](Node& node) {
    EXPECT_EQ(lab.calls(node).write(configfs_node_path(lab, node.number()) + "/local", "1"), "ok");
  });
  lab.o2cb().wait_connected(lab.nodes(), {1, 2}, Deadline::in(lab.topology().idle_timeout + 10s));
}

LAB_CASE(
    MembershipUser, ConnectionLastsAsLongAsOneRegionHoldsIt, Nodes(2), Until(Ready::o2cb), UserMode(),
    Part("10"),
    Guards(
        "in user mode, a connection survives the removal of one of a node's two links and closes with the last one")) {
  on_each(lab.nodes(), [&](Node& node) {
    for (const char* name : {"A", "B"}) {
      UserRegion region = lab.region(node, name);
      EXPECT_EQ(region.make(), "ok");
      for (const int number : {3 - node.number(), node.number()})
        EXPECT_EQ(region.link(number).rfind(fmt::format("ok, {} {} up", name, number), 0), 0u);
    }
  });
  lab.o2cb().wait_connected(lab.nodes(), {1, 2}, Deadline::in(lab.topology().idle_timeout + 10s));
  const size_t before = lab.events().position();
  UserRegion a = lab.region(lab.node(1), "A");
  UserRegion b = lab.region(lab.node(1), "B");
  EXPECT_EQ(b.unlink(2), "ok, B 2 down");
  lab.let_pass("time to lose a connection", lab.topology().idle_timeout + 1s);
  EXPECT_EQ(lab.o2cb().connected_nodes(lab.node(1)), NodeSet{2});
  EXPECT_EQ(lab.events()
                .since(before,
                       [](const Event& e) {
                         return e.node == 1 && e.is(event_type::kO2netConnectionChanged) &&
                                e.fields.value("event", "") == "down";
                       })
                .size(),
            0u);
  EXPECT_EQ(a.unlink(2), "ok, A 2 down, global 2 down");
  EXPECT_EQ(lab.o2cb().connected_nodes(lab.node(1)), NodeSet{})
      << "rm returned before the connection was closed";
}

LAB_CASE(
    MembershipUser, OwnLinkChangesNoConnection, Nightly(), Nodes(1), Until(Ready::o2cb), UserMode(),
    Part("10"),
    Guards(
        "o2net changes the state of a connection for the link of a peer, but never for the node's own link")) {
  Node& node = lab.node(1);
  lab.add_nodes(node, 2, 2);
  UserRegion region = lab.region(node, "A");
  ASSERT_EQ(region.make(), "ok");
  node.sh(
      "echo allow | tee /sys/fs/o2cb/logmask/CONN /sys/fs/o2cb/logmask/TCP; echo links follow >/dev/kmsg");
  for (const int number : {1, 2}) {
    ASSERT_EQ(region.link(number), fmt::format("ok, A {0} up, global {0} up", number));
    ASSERT_EQ(region.unlink(number), fmt::format("ok, A {0} down, global {0} down", number));
  }
  const std::string log = node.sh(
      "echo off | tee /sys/fs/o2cb/logmask/CONN /sys/fs/o2cb/logmask/TCP; dmesg | tac | sed '/links follow/q'");
  if (!contains(log, " node 2 sc: "))
    throw CaseSkipped("o2net logs no states: enable CONFIG_OCFS2_DEBUG_MASKLOG");
  EXPECT_FALSE(contains(log, " node 1 sc: ")) << "o2net has changed the connection of node 1 to itself";
}

LAB_CASE(MembershipUser, RefusedLinkDoesNotWaitForAnEviction, Nightly(), Nodes(2), UserMode(), Part("10"),
         Guards("a link that is refused returns at once, even while another region evicts a node")) {
  Node& node = lab.node(1);
  UserRegion volume = lab.region(node, lab.o2cb().uuid()), other = lab.region(node, "A");
  ASSERT_EQ(other.make(), "ok");
  ASSERT_EQ(other.link(1), "ok, A 1 up");
  lab.kill(lab.node(2));
  // The eviction sleeps for half a second. The first call of link() only fills the caches.
  const std::string script = R"(link() { o2work call ln "$1" "$2"; }
is_evicting() { while read -r line; do case $line in *msleep*) return 0 ;; esac; done </proc/$!/stack; false; }
link "$1" "$2" >/dev/null
rm "$0" &
until is_evicting; do test -e /proc/$!/exe || exit; done
link "$1" "$2"
if is_evicting; then echo during the eviction; else echo after the eviction; fi
wait)";
  EXPECT_EQ(node.sh(shell_line(
                {"sh", "-c", script, volume.path("node2"), configfs_node_path(lab, 1), other.path("again")})),
            "EEXIST\nduring the eviction\n");
  lab.o2cb().wait_domain(lab.nodes({1}), {1}, Deadline::in(30s));
  EXPECT_EQ(other.unlink(1), "ok, A 1 down");
  EXPECT_EQ(other.remove(), "ok");
}

}  // namespace membership_user_cases
}  // namespace o2lab
