// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that call the resource agent ocf:o2lab:o2member as Pacemaker would, on nodes without a cluster
// manager.
#include <gtest/gtest.h>

#include "agent_case.h"

namespace o2lab {
namespace agent_stack_cases {

/// A working directory for the agent, in which the agent must not create anything.
constexpr const char* kAgentWorkingDirectory = "/run/elsewhere";

std::string list_working_directory(Node& node) {
  return node.sh(fmt::format("find {} -mindepth 1 | sort", kAgentWorkingDirectory));
}

LAB_CASE(
    AgentStack, ClusterIsFoundWhereClustersAre, Agents(1, Ready::o2cb),
    Guards(
        "without a cluster parameter the agent takes the cluster name from configfs, whatever its current directory contains")) {
  Agent agent(lab, 1, kAgentWorkingDirectory);
  agent.node().sh(fmt::format("mkdir -p {0}/other/heartbeat {0}/other/node", kAgentWorkingDirectory));
  const std::string before = list_working_directory(agent.node());
  agent.expect(kDone, "start", notify_lists(" ", "node1", " "));
  EXPECT_TRUE(agent.mounted());
  EXPECT_EQ(agent.membership_links(), "node1");
  agent.expect(kDone, "monitor");
  agent.expect(kDone, "stop");
  agent.expect_no_mount_or_heartbeat_region();
  EXPECT_EQ(list_working_directory(agent.node()), before);
}

LAB_CASE(AgentStack, RegionIsMadeInConfigfsFromAnywhere, Agents(1, Ready::o2cb),
         Guards("the agent creates the heartbeat region in configfs and nothing in its current directory")) {
  Agent agent(lab, 1, kAgentWorkingDirectory);
  agent.node().sh(fmt::format("mkdir -p {}", kAgentWorkingDirectory));
  agent.expect(kDone, "start", notify_lists(" ", "node1", " "));
  EXPECT_EQ(list_working_directory(agent.node()), "");
  EXPECT_EQ(lab.region(agent.node(), lab.o2cb().uuid()).remove(), "EBUSY") << "a mount depends on it";
  agent.expect(kDone, "stop");
  agent.expect_no_mount_or_heartbeat_region();
}

LAB_CASE(
    AgentStack, LinksAreMadeInTheRegion, Agents(2, Ready::o2cb),
    Guards(
        "two nodes that start at once each link both nodes in the volume's region, and create no link elsewhere")) {
  on_each(lab.nodes(), [](Node& node) { node.sh(fmt::format("mkdir -p {}", kAgentWorkingDirectory)); });
  on_each(lab.nodes(), [&](Node& node) {
    Agent(lab, node.number(), kAgentWorkingDirectory)
        .expect(kDone, "start", notify_lists(" ", "node1 node2", " "));
  });
  const std::string region = lab.region(lab.node(1), lab.o2cb().uuid()).dir();
  for (Node* node : lab.nodes()) {
    EXPECT_EQ(node->sh(fmt::format("find {} -type l | sort", o2cb_script::cluster_dir(lab.topology()))),
              fmt::format("{0}/node1\n{0}/node2\n", region))
        << node->name();
    EXPECT_EQ(list_working_directory(*node), "") << node->name();
  }
  lab.o2cb().wait_domain(lab.nodes(), {1, 2}, Deadline::in(30s));
}

LAB_CASE(
    AgentStack, StopFailsWhenUmountDoes, Agents(1, Ready::mounted),
    Guards(
        "the agent's stop action fails when umount fails because a file is open, and succeeds otherwise")) {
  Agent agent(lab, 1);
  agent.adopt_existing_mount();
  {
    const auto user = lab.lock(agent.node(), "/mnt/lock");
    user->wait_granted(60s);
    agent.expect(kFailed, "stop", {{"CRM_meta_timeout", "6000"}}, "busy");
    EXPECT_TRUE(agent.mounted());
  }
  wait_for_workload_exit(lab, agent.node());
  agent.expect(kDone, "stop");
  agent.expect_no_mount_or_heartbeat_region();
}

LAB_CASE(
    AgentStack, RegionStaysWhenUmountFails, Agents(2, Ready::mounted),
    Guards(
        "a node whose stop action cannot unmount the volume keeps its region and links, does not fence itself, and keeps working")) {
  Agent agent(lab, 2);
  agent.adopt_existing_mount();
  const auto writer = lab.append(agent.node(), "/mnt/log2");
  writer->wait_for(5, 60s);
  const size_t before = lab.events().position();
  agent.expect(kFailed, "stop", {{"CRM_meta_timeout", "6000"}});
  EXPECT_EQ(agent.membership_links(), "node1 node2");
  writer->wait_for(5, 60s);
  writer->stop();
  agent.expect(kDone, "monitor");
  lab.check_appended(lab.node(1), *writer);
  expect_all_alive(lab, before);
}

LAB_CASE(
    AgentStack, NodesAreTheirWholeNames, Agents(2, Ready::mounted),
    Guards("when node10 stops, the agent removes the link of node10 and not that of node1, and vice versa")) {
  Agent agent(lab, 2);
  lab.add_nodes(agent.node(), 10, 10);
  agent.fake_volume_stopped_on({1, 2, 10});
  agent.adopt_existing_mount();
  const size_t before = lab.events().position();
  agent.notify("pre", "start", notify_lists("node1 node2", "node10", " "));
  EXPECT_EQ(agent.membership_links(), "node1 node10 node2");
  agent.notify("post", "stop", notify_lists("node1 node2 node10", " ", "node10"));
  EXPECT_EQ(agent.membership_links(), "node1 node2");
  expect_all_alive(lab, before);
  agent.notify("pre", "start", notify_lists("node1 node2", "node10", " "));
  Agent first(lab, 1);
  first.adopt_existing_mount();
  first.expect(kDone, "stop");
  first.expect_no_mount_or_heartbeat_region();
  agent.notify("post", "stop", notify_lists("node1 node2 node10", " ", "node1"));
  EXPECT_EQ(agent.membership_links(), "node10 node2");
}

LAB_CASE(
    AgentStack, StartEndsAtALinkThatFails, Agents(1, Ready::o2cb),
    Guards(
        "a start fails without mounting and leaves no region behind when the kernel refuses to link a peer")) {
  Agent agent(lab, 1);
  const std::string peer = o2cb_script::cluster_dir(lab.topology()) + "/node/node3";
  agent.node().sh("mkdir " + peer);  // The node gets no number and no address.
  const size_t before = lab.events().position();
  agent.expect(kFailed, "start", notify_lists("node3", "node1", " "), "the kernel refuses to link node3");
  agent.expect_no_mount_or_heartbeat_region();
  EXPECT_TRUE(lab.events().since(before, line_of(1, "ocfs2: Mounting device")).empty());
  agent.node().sh("rmdir " + peer);
  agent.expect(kDone, "start", notify_lists(" ", "node1", " "));
  EXPECT_TRUE(agent.mounted());
}

LAB_CASE(AgentStack, MonitorChangesNoMember, Agents(2, Ready::mounted),
         Guards("a monitor action, which gets no list of members, leaves all membership links in place")) {
  Agent agent(lab, 2);
  agent.fake_volume_stopped_on({1, 2});
  agent.adopt_existing_mount();
  const size_t before = lab.events().position();
  for (const char* interval : {"0", "30000"}) {
    agent.expect(kDone, "monitor", {{"CRM_meta_interval", interval}});
    EXPECT_EQ(agent.membership_links(), "node1 node2");
  }
  expect_all_alive(lab, before);
}

LAB_CASE(
    AgentStack, MountThatTheKernelRefusesLeavesNothing, Agents(1, Ready::o2cb),
    Guards(
        "a start whose mount fails reports mount's error and removes its region, and the next start succeeds")) {
  Agent agent(lab, 1);
  Settings wrong = notify_lists(" ", "node1", " ");
  wrong["options"] = "nosuchoption";
  agent.expect(kFailed, "start", wrong, "mount of /dev/shared0 on /mnt ended with");
  agent.expect_no_mount_or_heartbeat_region();
  agent.expect(kNotRunning, "monitor");
  agent.expect(kDone, "stop");
  agent.expect(kDone, "start", notify_lists(" ", "node1", " "));
  EXPECT_TRUE(agent.mounted());
}

LAB_CASE(
    AgentStack, SecondClusterHasToBeNamed, Agents(1, Ready::o2cb),
    Guards("with two clusters in configfs, a start fails unless the cluster parameter names one of them")) {
  Agent agent(lab, 1);
  // The kernel allows only one o2cb cluster. To test two clusters, the agent is given an ordinary directory
  // tree in place of configfs.
  const std::string cluster = lab.topology().cluster;
  agent.node().sh(
      fmt::format("mkdir -p /run/two/second/heartbeat /run/two/second/node && ln -s {} /run/two/{}",
                  o2cb_script::cluster_dir(lab.topology()), cluster));
  Settings settings = notify_lists(" ", "node1", " ");
  settings["configfs"] = "/run/two";
  agent.expect(kArgs, "start", settings, fmt::format("({}, second)", cluster));
  agent.expect_no_mount_or_heartbeat_region();
  settings["cluster"] = "third";
  agent.expect(kInstalled, "start", settings, "no cluster third");
  agent.expect_no_mount_or_heartbeat_region();
  settings["cluster"] = cluster;
  agent.expect(kDone, "start", settings);
  EXPECT_EQ(agent.membership_links(), "node1");
  agent.expect(kDone, "stop", settings);
  agent.expect_no_mount_or_heartbeat_region();
}

LAB_CASE(
    AgentStack, WhatIsMountedOnTopGoesFirst, Agents(1, Ready::mounted),
    Guards(
        "stop first unmounts everything on top of the volume: nested mounts, bind mounts and loop mounts of its files")) {
  Agent agent(lab, 1);
  agent.adopt_existing_mount();
  // mkfs.ocfs2 runs on a loop device, because its asynchronous O_DIRECT reads cause a lockdep report when
  // they go directly to an OCFS2 file.
  agent.node().sh(
      "set -e; mkdir -p /mnt/top /mnt/dir /run/inner /run/bound\n"
      "mount -t tmpfs top /mnt/top\n"
      "mount --bind /mnt/dir /run/bound\n"
      "truncate -s 64M /mnt/file\n"
      "loop=$(losetup --find --show /mnt/file)\n"
      "mkfs.ocfs2 -q -F -M local -N 1 -b 4096 -C 4096 -J size=8M $loop </dev/null\n"
      "losetup --detach $loop\n"
      "mount -t ocfs2 -o loop /mnt/file /run/inner",
      60s);
  agent.expect(kDone, "stop");
  agent.expect_no_mount_or_heartbeat_region();
  EXPECT_EQ(
      agent.node().sh("awk '$2 ~ \"^/mnt|^/run/(bound|inner)\"' /proc/mounts; losetup --list --noheadings"),
      "");
}

LAB_CASE(
    AgentStack, DeviceThatIsGoneKeepsNoStopBack, Agents(2, Ready::mounted),
    Guards(
        "the only member stops the volume although its device has disappeared, and the next node that starts recovers its slot")) {
  Agent first(lab, 1), second(lab, 2);
  second.fake_volume_stopped_on({1, 2});
  for (Agent* agent : {&first, &second}) agent->adopt_existing_mount();
  first.expect(kDone, "stop");
  second.notify("post", "stop", notify_lists("node1 node2", " ", "node1"));
  remove_disk(lab, second.node());
  second.expect(kDone, "monitor");
  second.expect(kDone, "stop");
  second.expect_no_mount_or_heartbeat_region();
  second.expect(kNotRunning, "monitor");
  second.expect(kInstalled, "start", notify_lists(" ", "node2", " "), "is no block device");
  // Node 2 could not release its slot on disk. The audit fence_before_down therefore cannot see that node 2
  // unmounted, and is expected to report an unfenced death.
  lab.expect_audit("fence_before_down", "node1 declared node2 dead");
  const size_t before = lab.events().position();
  first.fake_volume_stopped_on({1, 2});
  first.expect(kDone, "start", notify_lists(" ", "node1", " "));
  wait_replayed(lab, 2, before, 30s);
  expect_writable(lab, {&lab.node(1)});
}

}  // namespace agent_stack_cases
}  // namespace o2lab
