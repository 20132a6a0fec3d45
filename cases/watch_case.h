// SPDX-License-Identifier: GPL-2.0-or-later
// A helper that runs `o2member watch`, the daemon that manages membership and fencing without Pacemaker, on
// the nodes of a case.
#pragma once

#include "failover_case.h"
#include "stack/member_watch.h"

namespace o2lab {

/// Runs corosync and `o2member watch` on all nodes of the case, and mounts the volumes.
class WatchedCluster {
 public:
  /// The maximum time from the removal of the last membership link to the end of the recovery.
  static constexpr Duration kMaxRecoveryTime = 60s;
  static constexpr Duration kRecovery = kMaxRecoveryTime;  ///< name in earlier releases

  explicit WatchedCluster(Lab& lab, const MemberWatch::Timeouts& timeouts = {})
      : WatchedCluster(lab, timeouts, {numbers_of(lab.nodes())}) {}
  /// The nodes in `members[v]` use volume v. `prepare` can configure the daemons before they start.
  WatchedCluster(Lab& lab, const MemberWatch::Timeouts& timeouts, const std::vector<NodeSet>& members,
                 const std::function<void(MemberWatch&)>& prepare = {})
      : lab_(lab), watch_daemons_(lab.cluster(), lab.hub(), timeouts), members_by_volume_(members) {
    for (const Node* node : lab.nodes()) watch_daemons_.set_volumes(*node, volumes_of(node->number()));
    if (prepare) prepare(watch_daemons_);
    lab.step("start corosync and o2member watch");
    watch_daemons_.start(lab.nodes());
    for (int volume = 0; volume < volume_count(); ++volume)
      wait_for_membership_links(lab, members_of(volume), watch_daemons_.unlinked_latest(), volume);
    lab.step("mount the volumes");
    // The lowest member of each volume mounts first. The other members then mount in parallel.
    for (const bool first : {true, false})
      for (int volume = 0; volume < volume_count(); ++volume)
        on_each(lab.nodes(members_of(volume)), [&](Node& node) {
          if ((node.number() == *members_of(volume).begin()) == first) lab.o2cb().mount(node, volume);
        });
    for (int volume = 0; volume < volume_count(); ++volume)
      lab.o2cb().wait_domain(lab.nodes(members_of(volume)), members_of(volume),
                             Deadline::in(kMaxRecoveryTime), volume);
    lab.step("the volumes are mounted everywhere");
  }
  MemberWatch& watch() { return watch_daemons_; }

  /// Waits until the membership links and the DLM domain of each volume show exactly the nodes of `expected`
  /// that use the volume.
  void wait_members(const NodeSet& expected) {
    for (int volume = 0; volume < volume_count(); ++volume) {
      NodeSet remaining;
      for (const int number : expected)
        if (members_of(volume).count(number) > 0) remaining.insert(number);
      wait_for_membership_links(lab_, remaining, watch_daemons_.unlinked_latest(), volume);
      lab_.o2cb().wait_domain(lab_.nodes(remaining), remaining, Deadline::in(kMaxRecoveryTime), volume);
    }
  }
  /// Expects the survivors to fence and recover the node `dead` within the time limits for `o2member watch`,
  /// without losing an acknowledged record. `at` is the earliest time at which the failover could begin.
  void expect_recovered(int dead, size_t since, TimePoint at, const Writers& writers) {
    expect_recovered(dead, since, at, writers,
                     between(watch_daemons_.fenced_earliest(), watch_daemons_.fenced_latest()));
  }
  /// Expects the survivors to fence and recover the node `dead`. `fenced` is the time window in which the
  /// power switch must confirm the fence, and is empty for other fence methods.
  void expect_recovered(int dead, size_t since, TimePoint at, const Writers& writers,
                        std::optional<Window> fenced) {
    const Duration timeout = watch_daemons_.unlinked_latest() + kMaxRecoveryTime;
    o2lab::expect_recovered(lab_, dead, since, at,
                            {.fenced = fenced,
                             .stall = (fenced ? fenced->within : watch_daemons_.fenced_latest()) +
                                      MemberWatch::kFenceAnnouncement + kMaxRecoveryTime,
                             .moved = timeout,
                             .recovery = kMaxRecoveryTime},
                            writers, [this](const NodeSet& remaining) { wait_members(remaining); });
  }
  /// Expects that since `position` only node `requester` has requested fences, and only against `node`.
  void expect_fence_requester(size_t position, int requester, int node) {
    expect_fence_requesters(position, {requester}, node);
  }
  /// Expects that since `position` exactly the nodes `requesters` have requested fences, and only against
  /// `node`.
  void expect_fence_requesters(size_t position, const NodeSet& requesters, int node) {
    NodeSet actual;
    for (const Event& event : lab_.events().since(position, is_fence_request)) {
      EXPECT_EQ(event.node, node);
      actual.insert(event.fields.value("by", 0));
    }
    EXPECT_EQ(actual, requesters);
  }
  /// Returns a dead node to the cluster as an operator would: powers it on, configures o2cb, starts corosync
  /// and `o2member watch`, and mounts the volume.
  void bring_back(int number) {
    lab_.step(fmt::format("restart node {}", number));
    lab_.restart(lab_.node(number));
    watch_daemons_.start({&lab_.node(number)});
    wait_for_membership_links(lab_, numbers_of(lab_.survivors()), watch_daemons_.unlinked_latest());
    lab_.o2cb().mount(lab_.node(number));
  }

  // Names in earlier releases, which existing cases may use.
  void expect_one_asker(size_t position, int requester, int node) {
    expect_fence_requester(position, requester, node);
  }
  /// Name in earlier releases.
  void expect_askers(size_t position, const NodeSet& requesters, int node) {
    expect_fence_requesters(position, requesters, node);
  }

 private:
  int volume_count() const { return static_cast<int>(members_by_volume_.size()); }
  const NodeSet& members_of(int volume) const { return members_by_volume_[static_cast<size_t>(volume)]; }
  std::vector<int> volumes_of(int node) const {
    std::vector<int> used;
    for (int volume = 0; volume < volume_count(); ++volume)
      if (members_of(volume).count(node) > 0) used.push_back(volume);
    return used;
  }

  Lab& lab_;
  MemberWatch watch_daemons_;
  const std::vector<NodeSet>
      members_by_volume_;  ///< the nodes that use each volume, indexed by volume number
};

// Names in earlier releases, which existing cases may use.
using Watched = WatchedCluster;

}  // namespace o2lab
