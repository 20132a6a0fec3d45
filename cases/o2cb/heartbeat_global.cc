// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for global heartbeat, where one set of regions serves all volumes and runs independently of mounts
// (see "heartbeat_mode" in o2cb(7)).
#include <gtest/gtest.h>

#include <algorithm>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace heartbeat_global_cases {

/// Returns the content of /etc/ocfs2/cluster.conf with the first `regions` volumes as heartbeat regions.
std::string cluster_conf(Lab& lab, int regions) {
  const std::string& cluster = lab.topology().cluster;
  std::string text = fmt::format("cluster:\n\tname = {}\n\theartbeat_mode = global\n\tnode_count = {}\n",
                                 cluster, lab.spec().nodes);
  for (int node = 1; node <= lab.spec().nodes; ++node)
    text += fmt::format(
        "\nnode:\n\tnumber = {0}\n\tname = node{0}\n\tip_address = {1}\n\tip_port = {2}\n\tcluster = {3}\n",
        node, o2cb_script::address(node), o2cb_script::kPort, cluster);
  for (int region = 0; region < regions; ++region)
    text += fmt::format("\nheartbeat:\n\tregion = {}\n\tcluster = {}\n", lab.o2cb().uuid(region), cluster);
  return text;
}

/// Starts all regions of cluster.conf that are not running yet, one after the other. Each region needs
/// dead_threshold + 1 heartbeats to become steady (o2hb_region_dev_store(),
/// fs/ocfs2/cluster/disk_heartbeat.c).
void start_heartbeat_regions(Lab& lab, int regions) {
  const std::string conf = shell_quoted(cluster_conf(lab, regions));
  on_each(lab.nodes(), [&](Node& node) {
    node.sh(fmt::format("printf %s {} > /etc/ocfs2/cluster.conf && o2cb start-heartbeat {}", conf,
                        lab.topology().cluster),
            regions * Topology::heartbeat_period * (lab.topology().dead_threshold + 1) + 60s);
  });
}

/// Sets up the cluster with volumes 0 to 2 as heartbeat regions, and waits until all nodes are live.
void set_up_global_heartbeat_cluster(Lab& lab) {
  for (int volume = 0; volume < lab.spec().volumes; ++volume)
    lab.node(1).sh(
        fmt::format(
            "echo y | mkfs.ocfs2 -q -F -b 4096 -C 4096 -J size=8M -N {} -L volume{} --cluster-stack=o2cb --cluster-name={} --global-heartbeat {}",
            lab.topology().slots, volume, lab.topology().cluster, o2cb_script::device(volume)),
        90s);
  const std::string conf = shell_quoted(cluster_conf(lab, 3));
  on_each(lab.nodes(), [&](Node& node) {
    node.sh(
        fmt::format("set -e; modprobe -a ocfs2_nodemanager ocfs2_dlm ocfs2_stack_o2cb ocfs2\n"
                    "echo o2cb > /sys/fs/ocfs2/cluster_stack\n"
                    "mkdir -p /etc/ocfs2 /mnt && printf %s {} > /etc/ocfs2/cluster.conf\n"
                    "o2cb register-cluster {}\necho {} > {}/heartbeat/dead_threshold",
                    conf, lab.topology().cluster, lab.topology().dead_threshold,
                    o2cb_script::cluster_dir(lab.topology())));
  });
  start_heartbeat_regions(lab, 3);
  const NodeSet all = numbers_of(lab.nodes());
  lab.o2cb().wait_live(lab.nodes(), all, Deadline::in(lab.topology().dead_latest() + 20s));
  lab.o2cb().wait_connected(lab.nodes(), all, Deadline::in(60s));
  on_each(lab.nodes(), [&](Node& node) { node.sh("mount.ocfs2 /dev/shared0 /mnt", 120s); });
}

/// Returns whether the region of each volume is pinned, such as "1 1 1 -". A "-" stands for a region that
/// does not exist.
std::string pinned_flag_per_region(Lab& lab, Node& node) {
  std::string out;
  for (int volume = 0; volume < lab.spec().volumes; ++volume)
    out += node.sh(
        fmt::format("cat /sys/kernel/debug/o2hb/{}/pinned 2>/dev/null || echo -", lab.o2cb().uuid(volume)));
  for (char& c : out) c = c == '\n' ? ' ' : c;
  return out.substr(0, out.size() - 1);
}

/// Returns the numbers of the live, quorum and failed regions, such as "0 1 2 |0 1 2 ||".
std::string live_quorum_and_failed_regions(Node& node) {
  std::string out = node.sh("cd /sys/kernel/debug/o2hb && cat live_regions quorum_regions failed_regions");
  std::replace(out.begin(), out.end(), '\n', '|');
  return out;
}

std::string region_number(Lab& lab, Node& node, int volume) {
  const std::string out = node.sh(fmt::format("cat /sys/kernel/debug/o2hb/{}/num", lab.o2cb().uuid(volume)));
  return out.substr(0, out.find('\n'));
}

/// Waits until live_quorum_and_failed_regions() returns `wanted`. A new region counts for quorum only after
/// several heartbeats (o2hb_set_quorum_device).
void wait_for_region_lists(Lab& lab, Node& node, const std::string& wanted) {
  lab.hub().wait(
      fmt::format("{} to list regions {}", node.name(), wanted),
      Deadline::in(lab.topology().dead_latest() + 20s),
      [&] {
        const std::string now = live_quorum_and_failed_regions(node);
        return PredicateResult{now == wanted, now};
      },
      200ms, WaitHub::Ask::polled);
}

void wait_for_region_pinned_flags(Lab& lab, const std::string& wanted) {
  for (Node* node : lab.nodes())
    lab.hub().wait(
        fmt::format("regions of {} to be pinned as {}", node->name(), wanted),
        Deadline::in(lab.topology().dead_latest() + 20s),
        [&] {
          const std::string now = pinned_flag_per_region(lab, *node);
          return PredicateResult{now == wanted, now};
        },
        200ms, WaitHub::Ask::polled);
}

LAB_CASE(
    HeartbeatGlobal, MountPinsUpToThreeRegions, Nightly(), Nodes(2), Volumes(4), Until(Ready::booted),
    Guards(
        "with global heartbeat, a mount pins all regions if there are at most three, and none if there are more")) {
  set_up_global_heartbeat_cluster(lab);
  const std::string regions = o2cb_script::cluster_dir(lab.topology()) + "/heartbeat/";
  wait_for_region_pinned_flags(lab, "1 1 1 -");
  for (int volume = 0; volume < 3; ++volume)
    EXPECT_EQ(lab.calls(lab.node(1)).rmdir(regions + lab.o2cb().uuid(volume)), "EBUSY") << volume;
  for (Node* node : lab.nodes()) wait_for_region_lists(lab, *node, "0 1 2 |0 1 2 ||");
  lab.step("add a fourth region");
  start_heartbeat_regions(lab, 4);
  wait_for_region_pinned_flags(lab, "0 0 0 0");
  wait_for_region_lists(lab, lab.node(1), "0 1 2 3 |0 1 2 3 ||");
  lab.step("remove the fourth region");
  for (Node* node : lab.nodes())
    EXPECT_EQ(lab.calls(*node).rmdir(regions + lab.o2cb().uuid(3)).substr(0, 2), "ok") << node->name();
  wait_for_region_pinned_flags(lab, "1 1 1 -");
  EXPECT_EQ(lab.o2cb().live_nodes(lab.node(1)), (NodeSet{1, 2}));
  wait_for_region_lists(lab, lab.node(1), "0 1 2 |0 1 2 ||");
  lab.step("both nodes work, then unmount");
  lab.node(1).sh("echo from node1 > /mnt/file && sync /mnt/file");
  EXPECT_EQ(lab.node(2).sh("cat /mnt/file"), "from node1\n");
  on_each(lab.nodes(), [&](Node& node) { node.sh("umount /mnt", 60s); });
  wait_for_region_pinned_flags(lab, "0 0 0 -");
}

LAB_CASE(
    HeartbeatGlobal, MountPinsRegionsBesideAnEarlierDomain, Nightly(), Nodes(2), Volumes(3),
    Until(Ready::o2cb), Part("10"),
    Guards(
        "with global heartbeat, a mount pins the regions even if a dlmfs domain created under local heartbeat exists")) {
  on_each(lab.nodes(), [&](Node& node) {
    lab.o2cb().start_heartbeat(node);
    node.sh("mkdir /dlm/early");
    lab.o2cb().stop_heartbeat(node);
  });
  set_up_global_heartbeat_cluster(lab);
  wait_for_region_pinned_flags(lab, "1 1 1");
  on_each(lab.nodes(), [](Node& node) { node.sh("umount /mnt && rmdir /dlm/early", 60s); });
}

LAB_CASE(
    HeartbeatGlobal, NodeFencesWhenHalfOfItsRegionsHang, Nodes(2), Volumes(3), Until(Ready::booted),
    Nightly(),
    Guards(
        "with global heartbeat, a node survives the hang of one of three regions and fences itself when a second hangs")) {
  set_up_global_heartbeat_cluster(lab);
  const Topology& topology = lab.topology();
  for (const int volume : {1, 2}) lab.wait_heartbeat_write(lab.node(2), volume);
  const Undo first = lab.hang_disk(lab.node(2), 1);
  lab.let_pass("one region of three may hang", topology.write_timeout_latest() + 2s);
  EXPECT_EQ(lab.survivors().size(), 2u);
  const std::string hung = region_number(lab, lab.node(2), 1);
  EXPECT_EQ(live_quorum_and_failed_regions(lab.node(2)), fmt::format("0 1 2 |0 1 2 |{} |", hung));
  EXPECT_EQ(live_quorum_and_failed_regions(lab.node(1)), "0 1 2 |0 1 2 ||");
  EXPECT_EQ(lab.o2cb().live_nodes(lab.node(1)), (NodeSet{1, 2}));
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout,
                                disk_timeout_window(lab, Topology::heartbeat_period));
  const Undo second = lab.hang_disk(lab.node(2), 2);
  fence.wait();
  const auto writer = lab.append(lab.node(1), "/mnt/after");
  writer->wait_for(10, topology.dead_latest() + 60s);
  writer->stop();
  lab.check_appended(lab.node(1), *writer);
  lab.node(1).sh("umount /mnt", 60s);
}

}  // namespace heartbeat_global_cases
}  // namespace o2lab
