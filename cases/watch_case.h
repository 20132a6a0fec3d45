// SPDX-License-Identifier: GPL-2.0-or-later
// `o2member watch` on the nodes of a case.
#pragma once

#include "failover_case.h"
#include "stack/member_watch.h"

namespace o2lab {

/// The watch on all nodes of the case, with the volume mounted.
class Watched {
 public:
  /// From the last link's removal to the end of the recovery.
  static constexpr Duration kRecovery = 60s;

  explicit Watched(Lab& lab, const MemberWatch::Patience& patience = {})
      : Watched(lab, patience, {numbers_of(lab.nodes())}) {}
  /// Nodes `members[v]` use volume v; `prepare` may configure the watches before they start.
  Watched(Lab& lab, const MemberWatch::Patience& patience, const std::vector<NodeSet>& members,
          const std::function<void(MemberWatch&)>& prepare = {})
      : lab_(lab), watch_(lab.cluster(), lab.hub(), patience), members_(members) {
    for (const Node* node : lab.nodes()) watch_.set_volumes(*node, volumes_of(node->number()));
    if (prepare) prepare(watch_);
    lab.step("start corosync and o2member watch");
    watch_.start(lab.nodes());
    for (int volume = 0; volume < volumes(); ++volume)
      wait_links(lab, members_of(volume), watch_.unlinked_latest(), volume);
    lab.step("mount the volumes");
    // One node first, then the others side by side.
    for (const bool first : {true, false})
      for (int volume = 0; volume < volumes(); ++volume)
        on_each(lab.nodes(members_of(volume)), [&](Node& node) {
          if ((node.number() == *members_of(volume).begin()) == first) lab.o2cb().mount(node, volume);
        });
    for (int volume = 0; volume < volumes(); ++volume)
      lab.o2cb().wait_domain(lab.nodes(members_of(volume)), members_of(volume), Deadline::in(kRecovery),
                             volume);
    lab.step("the volumes are mounted everywhere");
  }
  MemberWatch& watch() { return watch_; }

  /// Waits until the links and the DLM domain of each volume show exactly those of `expected` that use it.
  void wait_members(const NodeSet& expected) {
    for (int volume = 0; volume < volumes(); ++volume) {
      NodeSet left;
      for (const int number : expected)
        if (members_of(volume).count(number) > 0) left.insert(number);
      wait_links(lab_, left, watch_.unlinked_latest(), volume);
      lab_.o2cb().wait_domain(lab_.nodes(left), left, Deadline::in(kRecovery), volume);
    }
  }
  void expect_recovered(int dead, size_t since, TimePoint at, const Writers& writers) {
    expect_recovered(dead, since, at, writers, between(watch_.fenced_earliest(), watch_.fenced_latest()));
  }
  /// `fenced`: by the lab's switch; empty: fenced in another way.
  void expect_recovered(int dead, size_t since, TimePoint at, const Writers& writers,
                        std::optional<Window> fenced) {
    const Duration moved = watch_.unlinked_latest() + kRecovery;
    o2lab::expect_recovered(
        lab_, dead, since, at,
        {.fenced = fenced,
         .stall = (fenced ? fenced->within : watch_.fenced_latest()) + MemberWatch::kTold + kRecovery,
         .moved = moved,
         .recovery = kRecovery},
        writers, [this](const NodeSet& left) { wait_members(left); });
  }
  /// Expects that since `position` only `by` has requested fences, and only of `node`.
  void expect_one_asker(size_t position, int by, int node) { expect_askers(position, {by}, node); }
  /// The same for several requesting nodes.
  void expect_askers(size_t position, const NodeSet& by, int node) {
    NodeSet asked_by;
    for (const Event& event : lab_.events().since(position, asked_for)) {
      EXPECT_EQ(event.node, node);
      asked_by.insert(event.fields.value("by", 0));
    }
    EXPECT_EQ(asked_by, by);
  }
  /// Brings a dead node back as an operator does: power, o2cb, corosync, the watch, mount.
  void bring_back(int number) {
    lab_.step(fmt::format("restart node {}", number));
    lab_.restart(lab_.node(number));
    watch_.start({&lab_.node(number)});
    wait_links(lab_, numbers_of(lab_.survivors()), watch_.unlinked_latest());
    lab_.o2cb().mount(lab_.node(number));
  }

 private:
  int volumes() const { return static_cast<int>(members_.size()); }
  const NodeSet& members_of(int volume) const { return members_[static_cast<size_t>(volume)]; }
  std::vector<int> volumes_of(int node) const {
    std::vector<int> kept;
    for (int volume = 0; volume < volumes(); ++volume)
      if (members_of(volume).count(node) > 0) kept.push_back(volume);
    return kept;
  }

  Lab& lab_;
  MemberWatch watch_;
  const std::vector<NodeSet> members_;  ///< by volume
};

}  // namespace o2lab
