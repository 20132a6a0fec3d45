// SPDX-License-Identifier: GPL-2.0-or-later
// Tests of the audits themselves. The audits must report injected faults and accept intact volumes.
#include <gtest/gtest.h>

#include <algorithm>

#include "caseapi/lab.h"
#include "disk/disk_log.h"

namespace o2lab {
namespace audit_cases {

/// Kills node 3 while a disk fault delays some of its writes. Returns once the other nodes have replayed the
/// journal of node 3.
void kill_node_with_writes_in_flight(Lab& lab) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  writer->wait_for(10, 60s);
  lab.cluster().path(3).hang();
  lab.wait_until("a write of node 3 to be held", 30s, [&] {
    DiskLog log(lab.cluster().path(3).log_file());
    log.refresh();
    const auto held = std::count_if(log.requests().begin(), log.requests().end(),
                                    [](const DiskRequest& r) { return r.changes_data() && !r.finished; });
    return PredicateResult{held > 0, "no write is held"};
  });
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  wait_replayed(lab, 3, before, lab.stack().bounds().dead_latest + 60s);
}

LAB_CASE(Audit, LateWriteOfAKilledNodeIsNamed, WithoutUmount(),
         Guards("the audit reports a delayed write that reaches the disk after its node was recovered")) {
  lab.expect_audit("no_write_after_fence", "node3 wrote to shared0 after node");
  kill_node_with_writes_in_flight(lab);
  lab.step("release the writes that node 3 had in flight");
  lab.cluster().path(3).release();
}

LAB_CASE(Audit, WriteLostWithItsNodeIsNone, Nightly(),
         Guards("the audit does not report a pending write that is lost together with its node")) {
  kill_node_with_writes_in_flight(lab);
  const auto survivor = lab.append(lab.node(1), "/mnt/log1");
  survivor->wait_for(10, 60s);
}

LAB_CASE(
    Audit, AcknowledgedRecordThatGoesMissingIsNamed, Nodes(2),
    Guards("the audit reports records that were acknowledged to a writer but are missing from its file")) {
  lab.expect_audit("acknowledged_writes_present", "was acknowledged to node2, the last one there is 5");
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(10, 60s);
  writer->stop();
  lab.node(1).sh("truncate -s 640 /mnt/log2 && sync /mnt/log2");
}

LAB_CASE(Audit, VolumeWithUsedQuotasIsInOrder, Nodes(2), Until(Ready::heartbeat),
         FormattedBy("-b 4096 -C 4096 --fs-features=usrquota,grpquota"),
         Guards("the audit accepts intact quota files although fsck.ocfs2 complains about their size")) {
  for (Node* node : lab.nodes()) node->sh(o2cb_script::mount(0) + " -o usrquota,grpquota", 120s);
  // The nodes run one at a time, because a new file owner needs the cluster lock on the quota files.
  for (Node* node : lab.nodes())
    node->sh(
        fmt::format(
            "cd /mnt && for u in 1001 1002 1003 1004 1005; do echo $u > {0}-$u && chown $u:$u {0}-$u; done; rm {0}-1001; sync",
            node->name()),
        120s);
}

LAB_CASE(
    Audit, VolumeOfSmallBlocksIsInOrder, Nodes(2), FormattedBy("-b 1024 -C 65536"),
    Guards(
        "the audit accepts a volume with 1 KiB blocks, whose system directory mkfs.ocfs2 creates without an index")) {
  on_each(lab.nodes(), [](Node& node) {
    node.sh("mkdir /mnt/$(hostname) && cd /mnt/$(hostname) && touch $(seq 1 100) && rm 5*", 60s);
  });
}

LAB_CASE(Audit, RemovedAttributesAreInOrder, OnFileSystem("ocfs2"), Nodes(2),
         Guards("the audit accepts a file from which many extended attributes were removed")) {
  lab.node(1).sh("touch /mnt/file && o2work attributes /mnt/file --count 300 --remove 50", 60s);
}

LAB_CASE(Audit, DamagedVolumeIsNamed, OnFileSystem("ocfs2"), Nodes(2),
         Guards("o2lab run, series and bisect all report a damaged volume after the case")) {
  lab.expect_audit("fsck_clean", "[INODE_COUNT] Inode");
  lab.node(1).sh("touch /mnt/file");
  const std::string inode = lab.node(1).sh("stat -c %i /mnt/file");
  on_each(lab.nodes(), [&](Node& node) { lab.stack().umount(node); });
  // Overwrite i_links_count in the file's ocfs2_dinode (fs/ocfs2/ocfs2_fs.h).
  lab.node(1).sh(
      fmt::format("printf '\\5' | dd of={} bs=1 seek=$(({} * 4096 + 42)) conv=notrunc,fsync status=none",
                  o2cb_script::device(0), std::stoull(inode)));
}

LAB_CASE(Audit, WarningOnASilencedConsoleIsNamed, OnStack("o2cb"), Nodes(2), Nightly(),
         Guards("a WARN fails the case even if a suite or script has turned the console off")) {
  lab.expect_audit("no_hidden_kernel_report",
                   "node2 is tainted (W) by a report that its console did not show");
  const Probe with_console = lab.probe(lab.node(1)), without_console = lab.probe(lab.node(2));
  lab.node(2).sh("echo 1 >/proc/sys/kernel/printk");
  lab.expect_report(ReportKind::warning, "o2probe_warn");
  for (Node* node : lab.nodes()) node->sh("echo warn >/sys/kernel/debug/o2probe/fault");
}

}  // namespace audit_cases
}  // namespace o2lab
