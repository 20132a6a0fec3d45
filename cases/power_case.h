// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {

/// Has the nodes flush the disk when they sync, which OCFS2 does only with barrier=1; its default is 0.
inline void flush_on_sync(Lab& lab) {
  on_each(lab.survivors(), [&](Node& node) {
    for (int volume = 0; volume < lab.spec().volumes; ++volume)
      node.sh("mount -o remount,barrier=1 " + o2cb_script::mount_point(volume));
  });
}

/// Boots nodes after a power failure and mounts their volumes. The first to mount replays all journals.
inline void power_on(Lab& lab, const std::vector<Node*>& nodes) {
  lab.step(fmt::format("{} of {} nodes come back", nodes.size(), lab.nodes().size()));
  lab.cluster().boot(nodes);
  lab.o2cb().configure(nodes);
  on_each(nodes, [&](Node& node) {
    for (int volume = 0; volume < lab.spec().volumes; ++volume)
      node.sh(fmt::format("mkdir -p {1} && mount -t ocfs2 -o barrier=1 {0} {1}", o2cb_script::device(volume),
                          o2cb_script::mount_point(volume)),
              120s);
  });
}

/// Work on each node that is never synced, so that the disk mostly has something to lose.
class Unsynced {
 public:
  explicit Unsynced(Lab& lab) {
    for (Node* node : lab.survivors()) {
      work_.push_back(node->start(fmt::format(
          "mkdir /mnt/unsynced-{0} && cd /mnt/unsynced-{0} || exit; echo begun; while :; do for i in 1 2 3 4; do dd if=/dev/urandom of=new bs=64k count=1 oflag=direct status=none; mv new $i; done; done",
          node->number())));
      lab.wait_until("unsynced work on " + node->name(), 60s, [&] {
        return Seen{!work_.back()->lines().empty(), "it has not begun"};
      });
    }
  }

 private:
  std::vector<std::unique_ptr<RemoteProcess>> work_;
};

}  // namespace o2lab
