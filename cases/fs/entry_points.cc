// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for the operations, ioctls and mount options that the fuzzer does not have, or whose results its
// model does not fix. The calls are in the scripts of calls/, and cases/entry-points.tsv lists what each case
// checks.
#include <gtest/gtest.h>

#include "fs/call_script.h"

namespace o2lab {
namespace entry_point_cases {

void run_scripts(Lab& lab, const std::vector<std::string>& names) {
  CallScript script(lab);
  for (const std::string& name : names) script.run(name);
}

LAB_CASE(
    EntryPoints, InodeCallsTakeEffect, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "calls for names, permissions, times and xattrs have their documented effect on both nodes, for root and for a user")) {
  run_scripts(lab, {"inodes"});
}

LAB_CASE(
    EntryPoints, FileCallsTakeEffect, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "calls and ioctls for data, space and locks have their documented effect on both nodes, also at their limits")) {
  run_scripts(lab, {"files"});
}

LAB_CASE(
    EntryPoints, BoundariesHoldOnEachFormat, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "changes at the boundaries of blocks, clusters, EOF and shared extents, and changes of very many extents, affect only their own bytes")) {
  run_scripts(lab, {"boundaries"});
}

LAB_CASE(
    EntryPoints, VolumeCallsTakeEffect, OnStack("o2cb"), OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "mount options, remounts, quota calls, file handles, dlmfs and the ioctls for a volume have their documented effect")) {
  run_scripts(lab, {"volume"});
}

LAB_CASE(
    EntryPoints, FailedCallsLeaveNoDamage, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "a call that fails with EDQUOT, ENOSPC, EFAULT or EIO reports that error, damages nothing and leaks nothing")) {
  run_scripts(lab, {"failures"});
}

LAB_CASE(
    EntryPoints, CallsFinishUnderContention, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "no call deadlocks or fails while other processes and another node keep requesting the locks of its files")) {
  run_scripts(lab, {"contention"});
}

LAB_CASE(
    EntryPoints, SyncedMetadataSurvivesAPowerCut, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "names, attributes and reserved space survive a power cut after an fsync of their file or directory")) {
  run_scripts(lab, {"durability"});
}

LAB_CASE(
    EntryPoints, CallsBesideKnownBugsWork, OnFileSystem("ocfs2"), ForFuzzing(), Nightly(),
    Guards("the calls that are nearest to a known bug work, and the bug damages no more than is known")) {
  run_scripts(lab, {"neighbours-data", "neighbours-ends", "neighbours-inodes", "neighbours-faults"});
}

}  // namespace entry_point_cases
}  // namespace o2lab
