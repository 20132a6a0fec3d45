// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for the recovery of space, inodes, slots and quotas that a dead node had used or was about to free.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "comes_back.h"
#include "fs/reached.h"

namespace o2lab {
namespace space_recovery_cases {

/// A two-node scenario in which node 2 deletes files and dies before it has flushed its truncate log.
class NodeDeathAfterFileDeletion {
 public:
  explicit NodeDeathAfterFileDeletion(Lab& lab) : lab_(lab), node_(lab.node(2)) {
    lab.node(1).sh("echo 1 >/sys/kernel/tracing/events/ocfs2/ocfs2_truncate_log_recovery_num/enable");
    write_files();
    node_.sh("rm /mnt/big*");
    // Measure the baseline after an umount. The node's allocators keep the size to which they have grown, but
    // its local allocation window is returned.
    lab.o2cb().umount(node_);
    initial_free_blocks_ = free_blocks();
    lab.o2cb().mount(node_);
  }

  void kill_with_log_in_journal() {
    const size_t before = delete_and_die("");
    const auto found = [](const Event& event) { return event.is(event_type::kTruncateLogRecovery); };
    wait_replayed(lab_, 2, before, recovery_latest(lab_) + 30s);
    lab_.wait_event("node 1 to find entries in the truncate log of node 2", before, 10s, found);
  }
  /// Kills node 2 after its truncate log has been written to its final location on disk, not only to the
  /// journal.
  void kill_with_log_on_disk() {
    // Evicting an inode from memory checkpoints the journaled blocks.
    const size_t before = delete_and_die("&& echo 2 >/proc/sys/vm/drop_caches");
    EXPECT_EQ(lab_.node(1).sh(
                  "debugfs.ocfs2 -n -R 'stat //truncate_log:0001' /dev/shared0 | grep -c 'Used: [1-9]' || :"),
              "1\n")
        << "too late: node 2 had flushed its log";
    wait_replayed(lab_, 2, before, recovery_latest(lab_) + 30s);
  }

  void expect_all_free() {
    lab_.wait_until("the space of the deleted files to be free", 30s, [&] {
      const int64_t now = free_blocks();
      return PredicateResult{now == initial_free_blocks_,
                             fmt::format("{} blocks are free, {} were", now, initial_free_blocks_)};
    });
  }
  int64_t free_blocks() { return std::stoll(lab_.node(1).sh("sync; stat -f -c %f /mnt")); }

 private:
  void write_files() {
    node_.sh("cd /mnt && for i in 1 2 3 4 5 6 7 8; do fallocate -l 2M big$i; done; sync", 60s);
  }
  size_t delete_and_die(const std::string& extra_command) {
    write_files();
    const size_t before = lab_.events().position();
    // The truncate log must not be flushed before the node dies. sync(2) would flush it, and so would two
    // seconds of waiting. The lab's clock skips ahead while a node is idle, so the node runs a busy loop.
    const auto deleting = node_.start("cd /mnt && rm big* && echo deleted >last && sync last " +
                                      extra_command + " && echo done && while :; do :; done");
    lab_.wait_until("node 2 to delete its files", 30s, [&] {
      return PredicateResult{!deleting->lines().empty(), "it has not"};
    });
    lab_.kill(node_);
    return before;
  }

  Lab& lab_;
  Node& node_;
  int64_t initial_free_blocks_ = 0;
};

LAB_CASE(
    SpaceRecovery, DeletedRightBeforeTheDeath, AnyShape("reversed"), OnStack("o2cb"), Nodes(2),
    Guards(
        "space that a dead node was about to free is freed exactly once: the survivor can fill the volume, and the node does not free that space again when it returns")) {
  NodeDeathAfterFileDeletion scenario(lab);
  scenario.kill_with_log_in_journal();
  scenario.expect_all_free();
  lab.step("fill the volume");
  lab.node(1).sh(
      "cd /mnt && fallocate -l $(($(stat -f -c %f .) * 4096 - (8 << 20))) all && dd if=/dev/zero of=rest bs=4k 2>/dev/null; sync",
      60s);
  EXPECT_EQ(scenario.free_blocks(), 0);
  restart_and_mount(lab, 2);
  lab.let_pass("time in which node 2 would flush a truncate log", 5s);
  EXPECT_EQ(scenario.free_blocks(), 0);
}

LAB_CASE(
    SpaceRecovery, DeletedBeforeEachOfTwoDeaths, AnyShape(), OnStack("o2cb"), Nightly(), Nodes(2),
    Guards(
        "space that a dead node was about to free is freed, also when its survivor recovers it for the second time")) {
  NodeDeathAfterFileDeletion scenario(lab);
  scenario.kill_with_log_on_disk();
  scenario.expect_all_free();
  restart_and_mount(lab, 2);
  scenario.kill_with_log_on_disk();
  lab.step("after the second death");
  scenario.expect_all_free();
}

/// Checks the kernel's message as well, because a mount returns EINVAL for many reasons.
void expect_no_free_slot(Lab& lab, Node& node) {
  const size_t before = lab.events().position();
  EXPECT_EQ(try_mount_volume(lab, node), "EINVAL") << node.name();
  lab.wait_event(node.name() + " to find no free slot", before, 10s,
                 line_of(node.number(), "no free slots available"));
}

LAB_CASE(
    SpaceRecovery, SlotOfTheDead, OnStack("o2cb"), Until(Ready::heartbeat), FormattedBy("-N 2"),
    Guards(
        "a node gets the slot of a dead node only after that slot is recovered, and sees everything that the dead node had written")) {
  for (const int node : {1, 2}) lab.o2cb().mount(lab.node(node));
  expect_no_free_slot(lab, lab.node(3));
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(20, 60s);
  const size_t before = lab.events().position();
  lab.kill(lab.node(2));
  Undo held = lab.fault_disk(lab.node(1), disk_hang().writes().but_heartbeat());
  lab.wait_event("node 1 to begin the replay", before, recovery_latest(lab) + 30s,
                 line_of(1, "Begin replay journal (node 2"));
  // Each node has its own timer, and a mount fails while its node waits for the dead one.
  lab.wait_until("node 3 to declare node 2 dead", 30s, [&] {
    const NodeSet live = lab.o2cb().live_nodes(lab.node(3));
    return PredicateResult{!live.contains(2), text_of(live)};
  });
  const auto mounting = lab.o2cb().begin_mount(lab.node(3));
  lab.let_pass("node 1 is held in the middle of the replay", 10s);
  EXPECT_TRUE(mounting->running()) << "node 3 did not wait for the recovery of node 2";
  held.now();
  mounting->wait(Deadline::in(60s)).check();
  lab.check_appended(lab.node(3), *writer);
  lab.restart(lab.node(2));
  lab.o2cb().start_heartbeat(lab.node(2));
  lab.o2cb().wait_heartbeat_everywhere(lab.nodes());
  expect_no_free_slot(lab, lab.node(2));
}

void mount_with_quotas(Node& node) {
  node.sh(o2cb_script::mount(0) + " -o usrquota,grpquota", 120s);
}

void write_file_for_user(Node& node, const std::string& file, int mib, int user) {
  node.sh(fmt::format("cd /mnt && head -c {1}M /dev/zero >{0} && chown {2} {0} && sync", file, mib, user));
}

/// Kills node 2 and expects the quota usage `used`, which maps each user ID to KiB and number of files.
void kill_node_and_expect_quota_usage(Lab& lab, const std::map<int, std::pair<int, int>>& used) {
  const size_t before = lab.events().position();
  lab.kill(lab.node(2));
  lab.wait_event("node 1 to recover the quotas of node 2", before, recovery_latest(lab) + 30s,
                 line_of(1, "Finishing quota recovery"));
  for (const auto& one : used) {
    const int user = one.first;
    const auto [kib, files] = one.second;
    const std::string expected = fmt::format("{} {}", kib, files);
    lab.wait_until(fmt::format("user {} to have {} KiB in {} files", user, kib, files), 20s, [&] {
      const std::string now =
          lab.node(1).sh(fmt::format("set -- $(repquota -u -n /mnt | grep '^#{} '); echo -n $3 $6", user));
      return PredicateResult{now == expected, now};
    });
  }
}

LAB_CASE(SpaceRecovery, QuotasOfTheDead, AnyShape("shuffled"), Nodes(2), Until(Ready::heartbeat),
         FormattedBy("--fs-features=usrquota,grpquota"),
         Guards("quotas of users and groups count what a dead node had written and what it had deleted")) {
  // A node adds its changes to the global quota file periodically, and when it stops using an ID. Both would
  // leave nothing to recover. So the period is long, and node 2 keeps a file of each ID open for writing.
  lab.node(1).sh(
      "tunefs.ocfs2 --usrquota-sync-interval 3600000 --grpquota-sync-interval 3600000 /dev/shared0", 120s);
  for (Node* node : lab.nodes()) mount_with_quotas(*node);
  lab.node(1).sh(R"(set -e; cd /mnt; for id in 1 2 3 4 5 6 7; do
fallocate -l 64K kept$id; fallocate -l 256K large$id; : >empty$id; chown 100$id:200$id *$id; done
sync; echo 2 >/proc/sys/vm/drop_caches)");
  const auto changer = lab.node(2).start(
      R"(set -e; cd /mnt; exec 3>>kept1 4>>kept2 5>>kept3 6>>kept4 7>>kept5 8>>kept6 9>>kept7
fallocate -l 1M new; chown 1001:2001 new large6
rm large2 empty4 large5 empty7; truncate -s 16K large3; fallocate -l 512K large7
touch new5 other5; chown 1005:2005 new5 other5; sync; echo done; read end)");
  lab.wait_until("node 2 to change the files", 60s, [&] {
    return PredicateResult{!changer->lines().empty(), "it has not"};
  });
  ReachedTracepoints reached(lab.node(1), {{"sync_dquot", "spacechange < 0 || inodechange < 0", 10}});
  kill_node_and_expect_quota_usage(lab, {{1001, {1600, 5}},
                                         {1002, {64, 2}},
                                         {1003, {80, 3}},
                                         {1004, {320, 2}},
                                         {1005, {64, 4}},
                                         {1006, {64, 2}},
                                         {1007, {576, 2}}});
  lab.wait_until("each group to have the usage of its user", 20s, [&] {
    const std::string now =
        lab.node(1).sh("repquota -g -n /mnt | awk '/^#200/ { printf \"%s %s, \", $3, $6 }'");
    return PredicateResult{now == "1600 5, 64 2, 80 3, 320 2, 64 4, 64 2, 576 2, ", now};
  });
  reached.expect_all();
}

LAB_CASE(SpaceRecovery, QuotasAfterTwoDeaths, AnyShape(), Nightly(), Nodes(2), Until(Ready::heartbeat),
         FormattedBy("--fs-features=usrquota,grpquota"),
         Guards("quotas count the writes of a dead node exactly once, even if the node dies a second time")) {
  for (Node* node : lab.nodes()) mount_with_quotas(*node);
  write_file_for_user(lab.node(2), "first", 2, 1001);
  kill_node_and_expect_quota_usage(lab, {{1001, {2048, 1}}});
  lab.restart(lab.node(2));
  mount_with_quotas(lab.node(2));
  write_file_for_user(lab.node(2), "second", 1, 1001);
  kill_node_and_expect_quota_usage(lab, {{1001, {3072, 2}}});
}

}  // namespace space_recovery_cases
}  // namespace o2lab
