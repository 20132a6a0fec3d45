// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "disk_held.h"

namespace o2lab {

/// A mount whose data writes hang: it joins the domain and then blocks, at the latest when it claims its
/// slot, until go_on().
class HeldMount {
 public:
  HeldMount(Lab& lab, Node& node)
      : lab_(lab),
        node_(node),
        region_(lab.heartbeat_region()),
        held_(lab.fault_disk(node, disk_hang().writes().but_heartbeat())),
        mounting_(lab.stack().begin_mount(node)) {}

  /// Waits until the mount is blocked by a held write.
  void wait_held() {
    wait_held_write(lab_, node_, region_, begun_, 60s);
    ASSERT_TRUE(mounting_->running()) << "the mount of " << node_.name() << " has ended";
  }
  /// Releases the held writes; the mount must succeed within `limit`.
  void go_on(Duration limit) {
    EXPECT_TRUE(mounting_->running()) << node_.name() << " mounted although its writes were held";
    held_.now();
    mounting_->wait(Deadline::in(limit)).check();
  }

 private:
  Lab& lab_;
  Node& node_;
  const HeartbeatRegion region_;
  const TimePoint begun_ = Clock::now();
  Undo held_;
  std::unique_ptr<RemoteProcess> mounting_;
};

}  // namespace o2lab
