// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which the disk requests of one node fail with EIO. They check how that node reacts, and that the
// other nodes are not affected.
#include <gtest/gtest.h>

#include "base/text/strings.h"
#include "disk_case.h"
#include "failover_case.h"

namespace o2lab {
namespace disk_error_cases {

LAB_CASE(
    DiskError, JournalThatCannotBeWrittenPanicsAtTheNextChange, NotOnStorage("multipath"),
    OnFileSystem("ocfs2"),
    Guards(
        "a node whose writes fail returns EIO from fsync, aborts its journal, and panics at the next change despite errors=remount-ro")) {
  lab.expect_report(ReportKind::ocfs2_error, "abort");
  lab.expect_report(ReportKind::panic, "panic forced after error");
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(10, 30s);
  writer->stop();
  // Periodic writeback of dirty metadata would also fail, and dd could then not even create its file.
  lab.node(2).sh("sync");
  const size_t before = lab.events().position();
  const Undo failing = lab.fault_disk(lab.node(2), disk_eio().writes().but_heartbeat());
  lab.step("write with fsync");
  const CommandResult written = lab.node(2).run("dd if=/dev/zero of=/mnt/new bs=4k count=1 conv=fsync", 60s);
  EXPECT_FALSE(written.ok()) << "dd reported success";
  EXPECT_TRUE(contains(written.err, "fsync failed for '/mnt/new': Input/output error")) << written.err;
  // The creation of the file has started a transaction, which is committed after 5 s.
  lab.wait_event("node 2 to abort its journal", before, 30s, line_of(2, "Aborting journal on device"));
  lab.step("make another change");
  auto death = lab.expect_fence(lab.node(2), Cause::panic, within(30s));
  const auto next = lab.node(2).start("touch /mnt/next");
  death.wait();
  expect_writable(lab);
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(
    DiskError, UmountWithoutTheDiskLeavesNothingToReplay, Nodes(2), UserMode(), Part("10"), Nightly(),
    Guards(
        "replaying the journal that an umount left dirty because of a disk failure does not undo later changes of another node")) {
  const std::string state = "cd /mnt && find . -type f -printf '%p %s %m ' -exec md5sum {} ';' | sort";
  lab.node(2).sh("cd /mnt && for name in a b c; do seq 9999 >$name; done && sync a b c .");
  lab.node(1).sh(state);  // This read makes node 2 checkpoint its journal.
  remove_disk(lab, lab.node(2));
  lab.node(2).sh("umount /mnt", 60s);
  lab.node(1).sh("cd /mnt && rm a && mv b d && seq 99999 >c && chmod 600 d");
  const std::string changed = lab.node(1).sh(state);
  const size_t before = lab.events().position();
  lab.node(1).sh("umount /mnt && mount -t ocfs2 /dev/shared0 /mnt", 60s);
  wait_replayed(lab, 2, before, 30s);
  EXPECT_EQ(lab.node(1).sh("echo 3 >/proc/sys/vm/drop_caches; " + state), changed);
}

LAB_CASE(DiskError, BothVolumesOfAnIdleNodeFail, OnStack("o2cb"), Nightly(), Volumes(2),
         Guards("an idle node fences itself in time when both of its volumes return EIO")) {
  for (int volume = 0; volume < 2; ++volume) lab.wait_heartbeat_write(lab.node(2), volume);
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout,
                                disk_timeout_window(lab, Topology::heartbeat_period));
  const Undo first = lab.fault_disk(lab.node(2), disk_eio());
  const Undo second = lab.fault_disk(lab.node(2), disk_eio().of_volume(1));
  fence.wait();
  for (const int volume : {0, 1}) expect_writable(lab, lab.survivors(), volume);
}

LAB_CASE(
    DiskError, ReadsOfDataFail, NotOnStorage("multipath"), OnFileSystem("ocfs2"), Nightly(),
    Guards(
        "a failed data read returns EIO to the program, fences no node, and succeeds again once the disk works")) {
  // The file is too large to be stored as inline data.
  lab.node(1).sh("dd if=/dev/urandom of=/mnt/data bs=64k count=16 conv=fsync");
  const std::string wanted = lab.node(1).sh("md5sum /mnt/data");
  // Node 2 looks the file up before the fault, because ocfs2_lookup() (fs/ocfs2/namei.c) caches a failed
  // directory read as a negative dentry.
  lab.node(2).sh("ls -l /mnt/data");
  {
    const Undo failing = lab.fault_disk(lab.node(2), disk_eio().reads().but_heartbeat());
    lab.step("node 2 cannot read");
    const CommandResult read = lab.node(2).run("cat /mnt/data > /dev/null", 30s);
    EXPECT_FALSE(read.ok()) << "the read succeeded";
    EXPECT_NE(read.err.find("nput/output error"), std::string::npos) << read.err;
    lab.let_pass("node 2 must not fence itself", lab.topology().write_timeout_latest() + 2s);
  }
  EXPECT_EQ(lab.node(2).sh("md5sum /mnt/data"), wanted);
  expect_writable(lab);
}

}  // namespace disk_error_cases
}  // namespace o2lab
