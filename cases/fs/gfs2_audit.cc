// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for the withdraw of a GFS2 file system, and for the audits of GFS2 volumes.
#include "caseapi/lab.h"

namespace o2lab {
namespace gfs2_audit_cases {

/// Creates a file, unmounts the volume on all nodes, and overwrites the file's gfs2_dinode
/// (include/uapi/linux/gfs2_ondisk.h) at `offset`. `bytes` is a printf format string.
void damage_inode(Lab& lab, int offset, const std::string& bytes) {
  const std::string inode = lab.node(1).sh("touch /mnt/file && stat -c %i /mnt/file");
  on_each(lab.nodes(), [&](Node& node) { lab.stack().umount(node); });
  lab.node(1).sh(fmt::format("printf '{}' | dd of=/dev/shared0 bs=1 seek={} conv=notrunc,fsync status=none",
                             bytes, std::stoll(inode) * 4096 + offset));
}

LAB_CASE(Gfs2, DamagedVolumeIsNamed, OnStack("dlm"), OnFileSystem("gfs2"), Nightly(),
         Guards("the audit reports a damaged GFS2 volume")) {
  lab.expect_audit("fsck_clean", "Link count inconsistent");
  constexpr int kNlinkLowByte = 55;
  damage_inode(lab, kNlinkLowByte, "\\5");
}

LAB_CASE(
    Gfs2, DestroyedInodeIsNamed, OnStack("dlm"), OnFileSystem("gfs2"), Nightly(),
    Guards(
        "the audit distinguishes a file whose inode is destroyed from an inode that a dead node never wrote")) {
  lab.expect_audit("fsck_clean", "Directory entry 'file'");
  lab.expect_audit("fsck_clean", "is marked as an inode and holds none");
  damage_inode(lab, 0, "bad!");
}

LAB_CASE(Gfs2, WithdrawIsAReportOfTheKernel, OnStack("dlm"), OnFileSystem("gfs2"), WithoutUmount(), Nightly(),
         Guards("the lab detects the kernel report of a node that finds a GFS2 volume inconsistent")) {
  lab.expect_report(ReportKind::ocfs2_error, "fatal: ");
  lab.expect_report(ReportKind::ocfs2_error, "about to withdraw");
  damage_inode(lab, 0, "bad!");
  lab.stack().mount(lab.node(2));
  const size_t before = lab.events().position();
  const auto stat_process = lab.node(2).start("stat /mnt/file");
  lab.wait_event("the report of node 2", before, 30s, [](const Event& event) {
    return event.node == 2 && event.is(event_source::kConsole, name_of(ReportKind::ocfs2_error));
  });
}

LAB_CASE(
    Gfs2, OtherNodesContinueAfterAWithdraw, OnStack("dlm"), OnFileSystem("gfs2"), Nightly(),
    Guards(
        "a node that cannot write its journal withdraws and leaves the lockspace, and the other nodes get its locks")) {
  lab.expect_report(ReportKind::ocfs2_error, "about to withdraw");
  lab.record().tolerate_reports(": fatal: ");
  Node& failing = lab.node(1);
  failing.sh("mkdir /mnt/d && echo kept >/mnt/d/before && sync");
  const size_t before = lab.events().position();
  const Undo fault = lab.fault_disk(failing, disk_eio().writes());
  const auto write = failing.start("echo lost >/mnt/d/f; sync /mnt/d/f");
  lab.wait_event("node 1 to begin its withdraw", before, 60s, line_of(1, "about to withdraw"));
  lab.stack().wait_members(lab.nodes({2, 3}), {2, 3}, Deadline::in(60s));
  // Without the replay, the next steps would damage the volume.
  lab.wait_event("another node to replay the journal of the withdrawn node", before, 30s,
                 line_of(0, ": Journal replayed in"));
  EXPECT_EQ(lab.node(2).sh("touch /mnt/d/after && cat /mnt/d/before", 60s), "kept\n");
  expect_writable(lab, lab.nodes({2, 3}));
  // Linux 6.12.122 oopses in gdlm_lock() when a withdrawn file system is unmounted.
  lab.kill(failing);
}

/// Creates /mnt/deleted with indirect blocks and an extended attribute. The returned process keeps the file
/// open on `holder` until its stdin is closed.
std::unique_ptr<RemoteProcess> create_file_and_keep_open(Lab& lab, Node& holder) {
  lab.node(1).sh("head -c 4M /dev/zero >/mnt/deleted && setfattr -n user.a -v b /mnt/deleted && sync");
  auto process = holder.start("exec 3</mnt/deleted && echo open && cat");
  lab.wait_until("the file to be open", 60s, [&] {
    return PredicateResult{!process->lines().empty(), "it is not"};
  });
  return process;
}

LAB_CASE(Gfs2, UnlinkedInodeWithoutADeathIsReported, OnStack("dlm"), OnFileSystem("gfs2"), Nightly(),
         Guards("the audit reports a deleted file that GFS2 has not freed although no node died")) {
  lab.expect_audit("deleted_files_gone", "1 inodes are unlinked and not freed");
  const auto holder = create_file_and_keep_open(lab, lab.node(2));
  // The last node that closes a deleted file frees it, unless its mount is read-only. On newer kernels the
  // deleting node also retries, so both mounts become read-only.
  lab.node(2).sh("mount -o remount,ro /mnt", 60s);
  lab.node(1).sh("rm /mnt/deleted", 60s);
  lab.node(1).sh("mount -o remount,ro /mnt", 60s);
  holder->close_stdin();
  holder->wait(Deadline::in(60s));
}

LAB_CASE(Gfs2, DeletedFileOfADeadNodeIsNoLeak, OnStack("dlm"), OnFileSystem("gfs2"), Nightly(),
         Guards("the audits accept the blocks of a deleted file that a dead node had open")) {
  const auto holder = create_file_and_keep_open(lab, lab.node(3));
  lab.node(3).sh("rm /mnt/deleted && sync", 60s);
  lab.kill(lab.node(3));
  expect_writable(lab);
}

}  // namespace gfs2_audit_cases
}  // namespace o2lab
