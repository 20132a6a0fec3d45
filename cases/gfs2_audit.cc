// SPDX-License-Identifier: GPL-2.0-or-later
// Tests of what the judge knows of GFS2.
#include "caseapi/lab.h"

namespace o2lab {
namespace gfs2_audit_cases {

/// Makes a file, unmounts everywhere and writes `bytes` (as printf takes them) at `offset` of its gfs2_dinode
/// (include/uapi/linux/gfs2_ondisk.h).
void damage_inode(Lab& lab, int offset, const std::string& bytes) {
  const std::string inode = lab.node(1).sh("touch /mnt/file && stat -c %i /mnt/file");
  on_each(lab.nodes(), [&](Node& node) { lab.stack().umount(node); });
  lab.node(1).sh(fmt::format("printf '{}' | dd of=/dev/shared0 bs=1 seek={} conv=notrunc,fsync status=none",
                             bytes, std::stoll(inode) * 4096 + offset));
}

LAB_CASE(Gfs2, DamagedVolumeIsNamed, OnStack("dlm"), OnFileSystem("gfs2"), Nightly(),
         Guards("the audit reports a damaged GFS2 volume")) {
  lab.expect_audit("fsck_clean", "Link count inconsistent");
  constexpr int kLastByteOfLinks = 55;
  damage_inode(lab, kLastByteOfLinks, "\\5");
}

LAB_CASE(
    Gfs2, DestroyedInodeIsNamed, OnStack("dlm"), OnFileSystem("gfs2"), Nightly(),
    Guards("the audit tells a file whose inode is destroyed from an inode that a dead node never wrote")) {
  lab.expect_audit("fsck_clean", "Directory entry 'file'");
  lab.expect_audit("fsck_clean", "is marked as an inode and holds none");
  damage_inode(lab, 0, "bad!");
}

LAB_CASE(Gfs2, WithdrawIsAReportOfTheKernel, OnStack("dlm"), OnFileSystem("gfs2"), WithoutUmount(), Nightly(),
         Guards("the judge notices a node that finds a GFS2 volume inconsistent")) {
  lab.expect_report(ReportKind::ocfs2_error, "fatal: ");
  lab.expect_report(ReportKind::ocfs2_error, "about to withdraw");
  damage_inode(lab, 0, "bad!");
  lab.stack().mount(lab.node(2));
  const size_t before = lab.events().position();
  const auto look = lab.node(2).start("stat /mnt/file");
  lab.wait_event("the report of node 2", before, 30s, [](const Event& event) {
    return event.node == 2 && event.is("console", name_of(ReportKind::ocfs2_error));
  });
}

}  // namespace gfs2_audit_cases
}  // namespace o2lab
