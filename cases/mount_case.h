// SPDX-License-Identifier: GPL-2.0-or-later
// A helper that stops a node in the middle of a mount, so that a case can inject a fault at that point.
#pragma once

#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "disk_held.h"

namespace o2lab {

/// A mount whose data writes hang until release() is called. The mount joins the DLM domain and then blocks,
/// at the latest when it claims its slot.
class HeldMount {
 public:
  HeldMount(Lab& lab, Node& node)
      : lab_(lab),
        node_(node),
        region_(lab.heartbeat_region()),
        write_hang_fault_(lab.fault_disk(node, disk_hang().writes().but_heartbeat())),
        mount_process_(lab.stack().begin_mount(node)) {}

  /// Waits until the mount is blocked by a held write.
  void wait_held() {
    wait_held_write(lab_, node_, region_, mount_started_at_, 60s);
    ASSERT_TRUE(mount_process_->running()) << "the mount of " << node_.name() << " has ended";
  }
  /// Releases the held writes. The mount must then succeed within `limit`.
  void release(Duration limit) {
    EXPECT_TRUE(mount_process_->running()) << node_.name() << " mounted although its writes were held";
    write_hang_fault_.now();
    mount_process_->wait(Deadline::in(limit)).check();
  }

  // Names in earlier releases, which existing cases may use.
  void go_on(Duration limit) { release(limit); }

 private:
  Lab& lab_;
  Node& node_;
  const HeartbeatRegion region_;
  const TimePoint mount_started_at_ = Clock::now();
  Undo write_hang_fault_;
  std::unique_ptr<RemoteProcess> mount_process_;
};

}  // namespace o2lab
