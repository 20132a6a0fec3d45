// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers for the cases in which the power fails for all nodes and for the shared disk.
#pragma once

#include "caseapi/lab.h"
#include "caseapi/volume_commands.h"
#include "stack/o2cb_script.h"

namespace o2lab {

/// Remounts all volumes with barrier=1, so that a sync flushes the disk's write cache. The default of OCFS2
/// is barrier=0.
inline void remount_with_write_barriers(Lab& lab) {
  on_each(lab.survivors(), [&](Node& node) {
    for (int volume = 0; volume < lab.spec().volumes; ++volume)
      node.sh(remount_command(equivalent_mount_options(lab, "barrier=1"), volume));
  });
}

/// Boots `nodes` after a power failure and mounts their volumes. The first node that mounts replays all
/// journals.
inline void power_on(Lab& lab, const std::vector<Node*>& nodes) {
  lab.step(fmt::format("power on {} of {} nodes", nodes.size(), lab.nodes().size()));
  if (lab.has_o2cb()) {
    lab.cluster().boot(nodes);
    lab.o2cb().configure(nodes);
  } else if (lab.survivors().empty()) {
    // The first mount needs the quorum of corosync.
    lab.cluster().boot(lab.nodes());
    lab.stack().configure(lab.nodes());
  }
  on_each(nodes, [&](Node& node) {
    for (int volume = 0; volume < lab.spec().volumes; ++volume)
      node.sh(fmt::format("mkdir -p {1} && mount -t {2} -o {3} {0} {1}", o2cb_script::device(volume),
                          o2cb_script::mount_point(volume), lab.topology().file_system,
                          equivalent_mount_options(lab, "barrier=1")),
              120s);
  });
}

/// A workload on every node that never syncs, so that the disk's write cache nearly always holds data that a
/// power failure can lose.
class UnsyncedWork {
 public:
  explicit UnsyncedWork(Lab& lab) {
    for (Node* node : lab.survivors()) {
      work_.push_back(node->start(fmt::format(
          "mkdir /mnt/unsynced-{0} && cd /mnt/unsynced-{0} || exit; echo begun; while :; do for i in 1 2 3 4; do dd if=/dev/urandom of=new bs=64k count=1 oflag=direct status=none; mv new $i; done; done",
          node->number())));
      lab.wait_until("unsynced work on " + node->name(), 60s, [&] {
        return PredicateResult{!work_.back()->lines().empty(), "it has not begun"};
      });
    }
  }

 private:
  std::vector<std::unique_ptr<RemoteProcess>> work_;
};

// Names in earlier releases, which existing cases may use.
using Unsynced = UnsyncedWork;
/// Name in earlier releases.
inline void flush_on_sync(Lab& lab) {
  remount_with_write_barriers(lab);
}

}  // namespace o2lab
