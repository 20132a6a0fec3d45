// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers for the cases that test the cluster stack "dlm" (the kernel's fs/dlm with dlm_controld and
// corosync).
#pragma once

#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "failover_case.h"

namespace o2lab {

/// The workload of a case in which node `victim` fails. The victim appends to a file and holds a lock for
/// which node 2 waits. Node 2 appends to another file.
class DlmVictim {
 public:
  explicit DlmVictim(Lab& lab, int victim = 3)
      : lab_(lab),
        victim_node_number_(victim),
        victim_lock_(lab, victim, 2),
        victim_writer_(lab.append(lab.node(victim), "/mnt/victim")),
        survivor_writer_(lab.append(lab.node(2), "/mnt/survivor")) {
    victim_writer_->wait_for(10, 60s);
    survivor_writer_->wait_for(1, 60s);
    first_event_index_ = lab.events().position();
  }

  /// Returns the index in the event log from which on the writers and the lock requests were running.
  size_t since() const { return first_event_index_; }
  /// Expects that the victim still has its lock, and that no node has dropped a member from the lockspace.
  void expect_nothing_recovered() {
    EXPECT_FALSE(victim_lock_.granted())
        << "node 2 has the lock that node " << victim_node_number_ << " holds";
    const auto dropped = lab_.events().since(
        first_event_index_, [&](const Event& event) { return lab_.stack().dropped_in(event).has_value(); });
    EXPECT_TRUE(dropped.empty()) << "node " << dropped.front().node << ": " << dropped.front().fields.dump();
  }
  /// Expects the victim's journal to be replayed within `limit`, and its lock to be granted to node 2.
  /// Afterwards the cluster must consist of `members`, and node 2 must continue to write.
  void expect_recovered(const NodeSet& members, Duration limit) {
    wait_replayed(lab_, victim_node_number_, first_event_index_, limit);
    victim_lock_.wait_granted(30s);
    lab_.stack().wait_members(lab_.nodes(members), members, Deadline::in(30s));
    survivor_writer_->wait_for(5, 60s);
    survivor_writer_->stop();
    expect_records();
  }
  /// Expects node 2 to read every acknowledged record of both writers.
  void expect_records() {
    lab_.check_appended(lab_.node(2), *victim_writer_);
    lab_.check_appended(lab_.node(2), *survivor_writer_);
  }

 private:
  Lab& lab_;
  const int victim_node_number_;
  FailoverLock victim_lock_;
  const std::unique_ptr<Appender> victim_writer_, survivor_writer_;
  size_t first_event_index_ = 0;
};

/// Waits until dlm_controld on each of `nodes` reports the quorum state `quorate`.
inline void wait_quorate(Lab& lab, const std::vector<Node*>& nodes, bool quorate) {
  for (Node* node : nodes)
    lab.hub().wait(
        fmt::format("{} to {} quorum", node->name(), quorate ? "have" : "lose"),
        Deadline::in(lab.stack().bounds().dead_latest + 30s),
        [&] {
          const std::string status = node->sh("dlm_tool status");
          return PredicateResult{status.find(fmt::format(" quorate {:d} ", quorate)) != std::string::npos,
                                 status};
        },
        3s, WaitHub::Ask::polled);
}

/// Waits until the lab's power switch (the fence device) has replied to all requests that were logged from
/// the event log index `since` on.
inline void wait_until_power_switch_idle(Lab& lab, size_t since) {
  lab.wait_until("the power switch to answer all requests", 30s, [&] {
    const size_t requested = lab.events().since(since, is_fence_request).size();
    const size_t done =
        lab.events()
            .since(since, [](const Event& event) { return event.is(event_type::kPowerRequestCompleted); })
            .size();
    return PredicateResult{done >= requested, fmt::format("{} of {}", done, requested)};
  });
}

/// Name in earlier releases.
inline void wait_switch_idle(Lab& lab, size_t since) {
  wait_until_power_switch_idle(lab, since);
}

}  // namespace o2lab
