// SPDX-License-Identifier: GPL-2.0-or-later
// Steps and checks that cases of several suites share.
#pragma once

#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {

/// Returns a predicate that matches console lines of `node` that contain `text`. Node 0 means any node.
inline std::function<bool(const Event&)> line_of(int node, std::string text) {
  return [node, text = std::move(text)](const Event& event) {
    return (node == 0 || event.node == node) && event.is(event_type::kConsoleLine) &&
           event.fields.value("text", "").find(text) != std::string::npos;
  };
}

/// Checks that each of these nodes can write to the volume within `limit`. The limit includes any recovery of
/// dead nodes.
inline void expect_writable(Lab& lab, const std::vector<Node*>& nodes, int volume, Duration limit) {
  for (Node* node : nodes) {
    const auto writer =
        lab.append(*node, fmt::format("{}/after-{}", o2cb_script::mount_point(volume), node->name()));
    writer->wait_for(10, limit);
    writer->stop();
    lab.check_appended(*node, *writer);
  }
}
/// Checks that each of these nodes can write to the volume. The time limit is long enough for the nodes to
/// detect and recover a dead peer first.
inline void expect_writable(Lab& lab, const std::vector<Node*>& nodes, int volume = 0) {
  expect_writable(lab, nodes, volume, lab.stack().bounds().dead_latest + 30s);
}
inline void expect_writable(Lab& lab) {
  expect_writable(lab, lab.survivors());
}

/// Starts a writer with its own file on every node and waits until each has `records` records acknowledged.
/// Returns the writers by node number.
inline std::map<int, std::unique_ptr<Appender>> write_on_each(Lab& lab, int64_t records) {
  std::map<int, std::unique_ptr<Appender>> writers;
  for (Node* node : lab.nodes()) writers[node->number()] = lab.append(*node, "/mnt/log-" + node->name());
  for (const auto& [node, writer] : writers) writer->wait_for(records, 60s);
  return writers;
}

/// Tries to mount the first volume on `node`. Returns "ok" or the name of the errno.
inline std::string try_mount_volume(Lab& lab, Node& node) {
  return lab.calls(node).mount(o2cb_script::device(0), o2cb_script::mount_point(0), 120s);
}

/// Waits until `observer` has removed `dead` from its membership. Observer 0 means any node.
inline Event wait_dropped(Lab& lab, int observer, int dead, size_t since, Duration limit) {
  return lab.wait_event(fmt::format("{} to see node {} down",
                                    observer == 0 ? "a survivor" : fmt::format("node {}", observer), dead),
                        since, limit, [&](const Event& event) {
                          return (observer == 0 || event.node == observer) &&
                                 lab.stack().dropped_in(event) == dead;
                        });
}

/// Waits until `observer` reports that `node` has joined the lock domain of a volume.
inline void wait_joined(Lab& lab, int observer, int node, size_t since, Duration limit) {
  lab.wait_event(fmt::format("node {} to join the domain", node), since, limit, [&](const Event& event) {
    return event.node == observer && lab.stack().joined_in(event) == node;
  });
}

/// Waits until node `by` has replayed the journal of node `dead`. If `by` is 0, any node may replay it.
void wait_replayed(Lab& lab, int dead, size_t since, Duration limit, int by = 0);

/// Checks that no node has lost an o2net connection since `position`. Each node first prints a marker to its
/// console. Console lines arrive in order, so the marker proves that all earlier messages are in the
/// timeline.
inline void expect_connections_kept(Lab& lab, size_t position) {
  for (Node* node : lab.survivors()) {
    const std::string mark = fmt::format("o2lab: connections looked at after event {}", position);
    node->sh(fmt::format("echo '<4>{}' > /dev/kmsg", mark));
    lab.wait_event("the mark on " + node->name(), position, 30s, line_of(node->number(), mark));
  }
  EXPECT_EQ(lab.events().since(position, line_of(0, "No longer connected to")).size(), 0u);
}

/// Returns whether the nodes have the o2cb trace events, either from the patches or from the kprobe that
/// substitutes for them. An unpatched kernel without KPROBE_EVENTS has neither.
inline bool has_tracepoints(Lab& lab) {
  const auto running = lab.survivors();
  return !running.empty() && running[0]->run("test -d /sys/kernel/tracing/events/o2cb").ok();
}

/// Checks that no node has declared one of `living` dead since `position`.
inline void expect_not_declared_dead(Lab& lab, const NodeSet& living, size_t position) {
  if (!lab.has_o2cb()) {
    for (Node* node : lab.survivors())
      for (const int member : living)
        EXPECT_TRUE(lab.stack().members(*node, 0).contains(member))
            << node->name() << " misses node " << member;
    for (const Event& event :
         lab.events().since(position, [](const Event& e) { return e.is(event_type::kPowerRequested); }))
      EXPECT_FALSE(living.contains(event.node)) << "a fence of node " << event.node << " was asked for";
    return;
  }
  if (!has_tracepoints(lab)) return;
  // Trace events reach the host through a separate port. Each ConfigCalls call ends with a marker in the
  // trace, so all earlier events have arrived when the call returns.
  for (Node* node : lab.survivors()) EXPECT_EQ(lab.calls(*node).write("/dev/null", "."), "ok");
  const auto downs = lab.events().since(position, [&](const Event& event) {
    return event.is(event_type::kMembershipChange) && event.fields.value("event", "") == "down" &&
           living.count(std::atoi(event.fields.value("node", "").c_str())) != 0;
  });
  EXPECT_TRUE(downs.empty()) << "node " << downs.front().node << " missed node "
                             << downs.front().fields.value("node", "");
}

/// Checks that all nodes are running and that none was declared dead since `position`.
inline void expect_all_alive(Lab& lab, size_t position) {
  EXPECT_EQ(lab.survivors().size(), static_cast<size_t>(lab.cluster().size()));
  expect_not_declared_dead(lab, numbers_of(lab.nodes()), position);
}

/// A file lock that node `victim` holds and node `waiter` waits for. Every failover case records the time
/// from the victim's death to the grant under the same interval name, so `o2lab history CASE` can compare the
/// membership methods.
class FailoverLock {
 public:
  FailoverLock(Lab& lab, int victim, int waiter)
      : lab_(lab), waiter_(waiter), victim_lock_(lab.lock(lab.node(victim), "/mnt/lock")) {
    victim_lock_->wait_granted(60s);
    waiting_lock_ = lab.lock(lab.node(waiter), "/mnt/lock");
  }
  bool granted() const { return waiting_lock_->granted(); }
  void wait_granted(Duration limit) { waiting_lock_->wait_granted(limit); }
  void expect_granted(TimePoint killed, Window window) {
    waiting_lock_->wait_granted(window.within + 10s);
    lab_.interval(fmt::format("kill to the dead node's lock granted on node{}", waiter_),
                  waiting_lock_->granted_at() - killed, window);
  }

 private:
  Lab& lab_;
  const int waiter_;
  std::unique_ptr<FileLock> victim_lock_, waiting_lock_;
};

/// Removes the user-mode membership links of a dead node on all survivors. Call it only after the host has
/// fenced the node.
inline void remove_links_of(Lab& lab, int dead) {
  on_each(lab.survivors(), [&](Node& node) {
    EXPECT_EQ(lab.region(node, lab.o2cb().uuid()).unlink(dead),
              fmt::format("ok, {0} {1} down, global {1} down", lab.o2cb().uuid(), dead))
        << node.name();
  });
}
/// Removes the membership links of a dead node, and checks that the survivors can write again.
inline void recover_in_user_mode(Lab& lab, int dead) {
  remove_links_of(lab, dead);
  expect_writable(lab, lab.survivors(), 0, 60s);
}

/// Kills nodes 4 and 5 of a five-node cluster at the same time while they write. `notify_survivors` then
/// reports the deaths to the survivors, and recovery must finish within `recovery`. The writer on node 1 may
/// stall for at most `stall`.
inline void two_of_five_die(Lab& lab, Duration recovery, Duration stall,
                            const std::function<void()>& notify_survivors) {
  const auto fourth = lab.append(lab.node(4), "/mnt/log4");
  const auto fifth = lab.append(lab.node(5), "/mnt/log5");
  const auto survivor = lab.append(lab.node(1), "/mnt/log1");
  fourth->wait_for(20, 60s);
  fifth->wait_for(20, 60s);
  lab.step("kill nodes 4 and 5");
  const TimePoint killed = lab.kill(lab.nodes({4, 5}));
  notify_survivors();
  lab.stack().wait_members(lab.nodes({1, 2, 3}), {1, 2, 3}, Deadline::in(recovery));
  survivor->wait_for(20, 60s);
  lab.interval("longest stall of the writer on node1", survivor->longest_stall(killed), within(stall));
  survivor->stop();
  lab.check_appended(lab.node(2), *fourth);
  lab.check_appended(lab.node(3), *fifth);
  lab.check_appended(lab.node(2), *survivor);
}

// The names of these helpers in earlier releases.
using LockOfTheDying = FailoverLock;
inline void keep_working(Lab& lab) {
  expect_writable(lab);
}
inline void keep_working(Lab& lab, const std::vector<Node*>& nodes, int volume = 0) {
  expect_writable(lab, nodes, volume);
}
inline void keep_working(Lab& lab, const std::vector<Node*>& nodes, int volume, Duration limit) {
  expect_writable(lab, nodes, volume, limit);
}
inline std::string failed_mount(Lab& lab, Node& node) {
  return try_mount_volume(lab, node);
}
inline void nobody_misses(Lab& lab, const NodeSet& living, size_t position) {
  expect_not_declared_dead(lab, living, position);
}
inline void nobody_misses_anybody(Lab& lab, size_t position) {
  expect_all_alive(lab, position);
}

}  // namespace o2lab
