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
    EntryPoints, InodeCallsTakeEffect, ForFuzzing(),
    Guards(
        "calls for names, permissions, times and xattrs have their documented effect on both nodes, for root and for a user")) {
  run_scripts(lab, {"inodes"});
}

LAB_CASE(
    EntryPoints, FileCallsTakeEffect, ForFuzzing(),
    Guards(
        "calls and ioctls for data, space and locks have their documented effect on both nodes, also at their limits")) {
  run_scripts(lab, {"files"});
}

LAB_CASE(
    EntryPoints, BoundariesHoldOnEachFormat, ForFuzzing(),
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
    EntryPoints, FailedCallsLeaveNoDamage, ForFuzzing(),
    Guards(
        "a call that fails with EDQUOT, ENOSPC, EFAULT or EIO reports that error, damages nothing and leaks nothing")) {
  run_scripts(lab, {"failures"});
}

LAB_CASE(
    EntryPoints, CallsFinishUnderContention, ForFuzzing(),
    Guards(
        "no call deadlocks or fails while other processes and another node keep requesting the locks of its files")) {
  run_scripts(lab, {"contention"});
}

LAB_CASE(
    EntryPoints, SyncedMetadataSurvivesAPowerCut, ForFuzzing(),
    Guards(
        "names, attributes and reserved space survive a power cut after an fsync of their file or directory")) {
  run_scripts(lab, {"durability"});
}

LAB_CASE(
    EntryPoints, CallsBesideKnownBugsWork, OnFileSystem("ocfs2"), ForFuzzing(), Nightly(),
    Guards("the calls that are nearest to a known bug work, and the bug damages no more than is known")) {
  run_scripts(lab, {"neighbours-data", "neighbours-ends", "neighbours-inodes", "neighbours-faults"});
}

/// As nightly cases, these stay out of a run without --fs. cases/selection/gfs2.tsv adds them to one with it.
CaseOption OnlyOnGfs2() {
  return [](CaseSpec& spec) {
    for (const CaseOption& option : {OnStack("dlm"), OnFileSystem("gfs2"), Nightly()}) option(spec);
  };
}

LAB_CASE(
    Gfs2, EachLayoutKeepsItsContents, OnlyOnGfs2(), ForFuzzing(),
    Guards(
        "files, directories and xattrs keep their contents and return their blocks in each on-disk layout, and with each file flag")) {
  run_scripts(lab, {"gfs2-layouts"});
}

LAB_CASE(
    Gfs2, CachesFollowTheirGlocks, OnlyOnGfs2(), ForFuzzing(),
    Guards(
        "a node sees each change of the other node through open files and cached names, also with a slow disk")) {
  run_scripts(lab, {"gfs2-caches"});
}

LAB_CASE(
    Gfs2, VolumeCallsTakeEffect, OnlyOnGfs2(), ForFuzzing(),
    Guards(
        "mount options, spectator mounts, freezing, discards, growth and new journals have their documented effect")) {
  run_scripts(lab, {"gfs2-volume"});
}

LAB_CASE(
    Gfs2, QuotasAndStatfsCountEachBlock, OnlyOnGfs2(), ForFuzzing(),
    Guards(
        "quotas and statfs count exactly the blocks that both nodes allocate and free, and limits hold on both")) {
  run_scripts(lab, {"gfs2-accounting"});
}

LAB_CASE(
    Gfs2, ReplayRestoresEachKindOfBlock, OnlyOnGfs2(), ForFuzzing(),
    Guards(
        "a replay restores journaled data, escaped blocks, quotas and statfs, and respects revokes, also in a log that has wrapped")) {
  run_scripts(lab, {"gfs2-replay"});
}

LAB_CASE(
    Gfs2, SurvivorsKeepLocksAndCounts, OnlyOnGfs2(), ForFuzzing(3),
    Guards(
        "after a death, the survivors keep their locks and lock values, get those of the dead node, and see and count its changes")) {
  run_scripts(lab, {"gfs2-recovery"});
}

LAB_CASE(
    Dlm, LockCallsTakeEffect, OnlyOnGfs2(), ForFuzzing(3),
    Guards(
        "DLM locks, flocks and fcntl locks exclude, queue, convert and cancel as documented, and lock values reach the next holder")) {
  run_scripts(lab, {"dlm-locks"});
}

}  // namespace entry_point_cases
}  // namespace o2lab
