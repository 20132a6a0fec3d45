// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, FsckBreaksIntoLockspace, OnStack("dlm"), OnFileSystem("ocfs2"), Nightly(),
    Guards(
        "fsck.ocfs2 refuses a volume that other nodes have mounted, and does not report an internal error")) {
  lab.stack().umount(lab.node(3));
  const CommandResult fsck = lab.node(3).run("fsck.ocfs2 -fy /dev/shared0 2>&1", 120s);
  expect_writable(lab, lab.nodes({1, 2}));
  ASSERT_FALSE(fsck.ok()) << "it has checked a mounted volume";
  EXPECT_EQ(fsck.out.find("Internal logic failure"), std::string::npos) << fsck.out;
}

}  // namespace
}  // namespace o2lab
