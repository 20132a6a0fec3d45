// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "disk_held.h"

namespace o2lab {

/// Node 3 of three has died with a dirty journal. One survivor, chosen by the cluster, is blocked in its
/// replay, as both survivors can write only heartbeats.
class HeldReplay {
 public:
  explicit HeldReplay(Lab& lab)
      : lab_(lab), region_(lab.heartbeat_region()), writers_(write_on_each(lab, 20)) {
    // Further writes would fill the held disk paths and block heartbeat as well.
    for (const int survivor : {1, 2}) writers_.at(survivor)->stop();
    since_ = lab.events().position();
    lab.step("kill node 3");
    const TimePoint killed = lab.kill(lab.node(3));
    for (const int survivor : {1, 2})
      held_.emplace(survivor, lab.fault_disk(lab.node(survivor), disk_hang().writes().but_heartbeat()));
    by_ = lab.wait_event("a survivor to begin the replay of node 3's journal", since_,
                         recovery_latest(lab) + 30s, line_of(0, "Begin replay journal (node 3"))
              .node;
    wait_held_write(lab, by(), region_, killed, 30s);
    EXPECT_TRUE(lab.events().since(since_, line_of(0, "End replay journal")).empty())
        << "the replay was not held";
  }

  Node& by() { return lab_.node(by_); }
  Node& other() { return lab_.node(3 - by_); }
  void let_go(const Node& node) { held_.at(node.number()).now(); }

  /// Releases both survivors; the replay must complete.
  void expect_it_ends() {
    EXPECT_TRUE(lab_.events().since(since_, line_of(0, "End replay journal")).empty())
        << "the replay was not held";
    for (auto& [node, held] : held_) held.now();
    wait_replayed(lab_, 3, since_, recovery_latest(lab_) + 30s, by_);
    expect_whole({1, 2});
  }

  /// After the death of the replaying node, the last node must replay both journals and keep working.
  void expect_other_recovers_both() {
    EXPECT_TRUE(lab_.events().since(since_, line_of(by_, "End replay journal")).empty())
        << "node " << by_ << " died too late: it had replayed the journal";
    EXPECT_TRUE(lab_.events()
                    .since(since_, [](const Event& event) { return event.is(event_type::kDiskPathFull); })
                    .empty())
        << "heartbeat was held as well";
    for (const int dead : {3, by_}) wait_replayed(lab_, dead, since_, recovery_latest(lab_) + 30s, 3 - by_);
    expect_whole({3 - by_});
  }

 private:
  /// These nodes must form the domain, have the records of all three nodes, and keep working.
  void expect_whole(const NodeSet& left) {
    lab_.stack().wait_members(lab_.nodes(left), left, Deadline::in(recovery_latest(lab_)));
    for (const auto& [node, writer] : writers_) lab_.check_appended(other(), *writer);
    keep_working(lab_);
  }

  Lab& lab_;
  const HeartbeatRegion region_;
  const std::map<int, std::unique_ptr<Appender>> writers_;  ///< by node
  size_t since_ = 0;
  int by_ = 0;
  std::map<int, Undo> held_;  ///< by survivor
};

}  // namespace o2lab
