// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, StaleSizeAfterDeath, OnStack("dlm"), OnFileSystem("ocfs2"), Nightly(),
    Guards(
        "after the death of a lock's master, no survivor takes the size of a file from a stale lock value block")) {
  // Node 3 is the master of the lock. Node 1 takes the lock for writing. It downconverts to read mode for
  // node 2, which passes a lock value block. It then downconverts to NL for node 3, which does not request
  // the value block.
  lab.node(3).sh("head -c 8192 /dev/zero >/mnt/file");
  lab.node(1).sh("truncate -s 16384 /mnt/file");
  lab.node(2).sh("stat /mnt/file");
  lab.node(3).sh("truncate -s 32768 /mnt/file && sync");
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  wait_replayed(lab, 3, before, recovery_latest(lab));
  for (Node* node : lab.survivors())
    if (const std::string size = node->sh("stat -c %s /mnt/file"); size != "32768\n")
      lab.fail_with_data_corruption(
          fmt::format("the size of /mnt/file on {} is {}, not 32768", node->name(), std::stol(size)));
}

}  // namespace
}  // namespace o2lab
