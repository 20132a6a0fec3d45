// SPDX-License-Identifier: GPL-2.0-or-later
// Common parts of the failover cases, for any cluster manager that fences by the lab's power switch.
#pragma once

#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {

/// Matches an answer of the switch for `node` that begins with `answer`.
inline std::function<bool(const Event&)> switched(int node, const std::string& answer) {
  return [node, answer](const Event& event) {
    return event.node == node && event.is(event_type::kPowerDone) &&
           event.fields.value("answer", "").starts_with(answer);
  };
}

/// Matches any request to the switch.
inline bool asked_for(const Event& event) {
  return event.is(event_type::kPowerRequested);
}

inline void expect_nobody_fenced(Lab& lab, size_t since) {
  const auto asked = lab.events().since(since, asked_for);
  EXPECT_TRUE(asked.empty()) << asked.size() << " fences, the first of node " << asked.front().node;
}

inline std::string links_on(Lab& lab, Node& node, int volume = 0) {
  return lab.region(node, lab.o2cb().uuid(volume)).links();
}

inline std::string links_to(const NodeSet& members) {
  std::string links;
  for (const int number : members) links += fmt::format("{}node{}", links.empty() ? "" : " ", number);
  return links;
}

/// Waits until each of these nodes links exactly these nodes in the region of the volume.
inline void wait_links(Lab& lab, const NodeSet& expected, Duration limit, int volume = 0) {
  const std::string links = links_to(expected);
  for (Node* node : lab.nodes(expected))
    lab.wait_until(fmt::format("the links on {} to be {}", node->name(), links), limit, [&] {
      const std::string now = links_on(lab, *node, volume);
      return Seen{now == links, now};
    });
}

/// Waits until no writer or lock of the lab has a file open on `node`.
inline void wait_unused(Lab& lab, Node& node) {
  wait_ended(lab.hub(), node, "o2work", 60s);
}

/// Has the kernel of `node` remove the first volume's disk. That hangs unless its journal is checkpointed.
inline void remove_disk(Lab& lab, Node& node) {
  lab.record().expect_io_errors(node.number());
  node.sh("echo 1 > /sys/block/$(basename $(readlink -f /dev/shared0))/device/delete");
}

/// Running writers on the node that is to die and on a survivor.
struct Writers {
  Writers(Lab& lab, int victim, int stays)
      : dying(lab.append(lab.node(victim), fmt::format("/mnt/log{}", victim))),
        survivor(lab.append(lab.node(stays), fmt::format("/mnt/log{}", stays))) {
    dying->wait_for(30, 120s);
    survivor->wait_for(5, 120s);
  }
  const std::unique_ptr<Appender> dying, survivor;
};

/// Kills node 3 while the switch does what `supply` says; no node may recover it until the switch works.
/// `tried` waits for enough fence attempts since a position; `recovered` checks the recovery, since that
/// position and from when the switch works.
inline void waits_for_fencing(Lab& lab, HostPower::Supply supply, const std::function<void(size_t)>& tried,
                              const std::function<void(size_t, TimePoint, const Writers&)>& recovered) {
  const NodeSet all = numbers_of(lab.nodes());
  LockOfTheDying lock(lab, 3, 1);
  const Writers writers(lab, 3, 1);
  HostPower& power = lab.cluster().host_power();
  power.set(supply);
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  tried(before);
  lab.let_pass("no recovery before node 3 is fenced", 10s);
  for (Node* node : lab.survivors()) {
    EXPECT_EQ(links_on(lab, *node), links_to(all)) << node->name();
    EXPECT_EQ(lab.o2cb().domain_nodes(*node), all) << node->name();
  }
  EXPECT_FALSE(lock.granted());
  lab.step("make fencing work");
  const TimePoint works = Clock::now();
  power.set(HostPower::Supply::works);
  recovered(before, works, writers);
  lock.wait_granted(60s);
}

/// Waits until the journal of `dead` has been replayed on both volumes.
inline void wait_replayed_on_both(Lab& lab, int dead, size_t since, Duration limit) {
  lab.wait_until(fmt::format("the journal of node {} to be replayed on both volumes", dead), limit, [&] {
    const size_t replayed =
        lab.events().since(since, line_of(0, fmt::format("End replay journal (node {}", dead))).size();
    return Seen{replayed >= 2, fmt::format("on {}", replayed)};
  });
}

/// Waits for three failed attempts to fence node 3, each within `limit`.
inline void wait_refused(Lab& lab, size_t since, Duration limit) {
  for (const char* which : {"first", "second", "third"}) {
    lab.wait_event(fmt::format("the {} failed attempt to fence node 3", which), since, limit,
                   switched(3, "failed"));
    since = lab.events().position();
  }
}

/// Time limits of a failover, from when the manager can begin it.
struct FailoverBounds {
  std::optional<Window> fenced;  ///< by the lab's switch; empty: fenced in another way
  Duration stall;                ///< of the surviving writer
  Duration moved;                ///< deadline of each wait
  Duration recovery;             ///< from the last link's removal to its end
};

/// Expects the survivors to fence and recover `dead` without a lost record; `at` is when they could begin.
/// `wait_members` waits until the manager reports these members.
inline void expect_recovered(Lab& lab, int dead, size_t since, TimePoint at, const FailoverBounds& bounds,
                             const Writers& writers,
                             const std::function<void(const NodeSet&)>& wait_members) {
  const NodeSet left = numbers_of(lab.survivors());
  if (bounds.fenced) {
    const Event fenced = lab.wait_event(fmt::format("the switch to confirm that node {} is dead", dead),
                                        since, bounds.moved, switched(dead, "ok"));
    lab.interval("fault to confirmed fence", fenced.at - at, *bounds.fenced);
  }
  wait_replayed(lab, dead, since, bounds.moved);
  wait_members(left);
  writers.survivor->wait_for(20, bounds.recovery);
  lab.interval("longest stall of the writer on " + lab.node(writers.survivor->node()).name(),
               writers.survivor->longest_stall(at), within(bounds.stall));
  for (Node* node : lab.nodes(left)) lab.check_appended(*node, *writers.dying);
}

/// Delay of the fence request that must lose: longer than such a case lasts.
constexpr std::chrono::seconds kHeadStart = 600s;

struct FenceLimits {
  Duration asked;     ///< from the cut to the first request
  Duration switched;  ///< from when the switch works to the death of the node
};

/// Cuts nodes 1 and 2 off from each other, so that each requests a fence of the other. The request of node 2
/// is delayed by kHeadStart, which `waits` waits for. The switch works only from then on, and no link may be
/// removed before. `recovered`: see waits_for_fencing().
inline void two_fence_each_other(Lab& lab, const std::function<void(size_t)>& waits,
                                 const FenceLimits& limits,
                                 const std::function<void(size_t, TimePoint, const Writers&)>& recovered) {
  const Writers writers(lab, 2, 1);
  HostPower& power = lab.cluster().host_power();
  power.set(HostPower::Supply::holds);
  const size_t before = lab.events().position();
  const Undo cut = lab.cut({1}, {2});
  lab.wait_event("a fence request", before, limits.asked, asked_for);
  waits(before);
  for (Node* node : lab.nodes()) EXPECT_EQ(links_on(lab, *node), links_to({1, 2})) << node->name();
  lab.step("make fencing work");
  auto fence = lab.expect_fence(lab.node(2), Cause::host_power, within(limits.switched));
  const TimePoint works = Clock::now();
  power.set(HostPower::Supply::works);
  fence.wait();
  recovered(before, works, writers);
  for (const Event& event : lab.events().since(before, asked_for)) {
    EXPECT_EQ(event.node, 2);
    EXPECT_EQ(event.fields.value("by", 0), 1);
  }
  EXPECT_TRUE(lab.node(1).running());
}

}  // namespace o2lab
