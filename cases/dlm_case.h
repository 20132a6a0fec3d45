// SPDX-License-Identifier: GPL-2.0-or-later
// Common parts of the cases about the stack dlm.
#pragma once

#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "failover_case.h"

namespace o2lab {

/// Node `victim` writes and holds a lock that node 2 waits for; node 2 writes as well.
class DlmVictim {
 public:
  explicit DlmVictim(Lab& lab, int victim = 3)
      : lab_(lab),
        victim_(victim),
        lock_(lab, victim, 2),
        writer_(lab.append(lab.node(victim), "/mnt/victim")),
        survivor_(lab.append(lab.node(2), "/mnt/survivor")) {
    writer_->wait_for(10, 60s);
    survivor_->wait_for(1, 60s);
    since_ = lab.events().position();
  }

  /// The position of the timeline at which all was set up.
  size_t since() const { return since_; }
  void expect_nothing_recovered() {
    EXPECT_FALSE(lock_.granted()) << "node 2 has the lock that node " << victim_ << " holds";
    const auto dropped = lab_.events().since(
        since_, [&](const Event& event) { return lab_.stack().dropped_in(event).has_value(); });
    EXPECT_TRUE(dropped.empty()) << "node " << dropped.front().node << ": " << dropped.front().fields.dump();
  }
  /// These nodes must be the members within `limit`, have the victim's lock and records, and work on.
  void expect_recovered(const NodeSet& members, Duration limit) {
    wait_replayed(lab_, victim_, since_, limit);
    lock_.wait_granted(30s);
    lab_.stack().wait_members(lab_.nodes(members), members, Deadline::in(30s));
    survivor_->wait_for(5, 60s);
    survivor_->stop();
    expect_records();
  }
  void expect_records() {
    lab_.check_appended(lab_.node(2), *writer_);
    lab_.check_appended(lab_.node(2), *survivor_);
  }

 private:
  Lab& lab_;
  const int victim_;
  LockOfTheDying lock_;
  const std::unique_ptr<Appender> writer_, survivor_;
  size_t since_ = 0;
};

/// Waits until dlm_controld on each of these nodes says that it has quorum, or that it has none.
inline void wait_quorate(Lab& lab, const std::vector<Node*>& nodes, bool quorate) {
  for (Node* node : nodes)
    lab.hub().wait(
        fmt::format("{} to {} quorum", node->name(), quorate ? "have" : "lose"),
        Deadline::in(lab.stack().bounds().dead_latest + 30s),
        [&] {
          const std::string status = node->sh("dlm_tool status");
          return Seen{status.find(fmt::format(" quorate {:d} ", quorate)) != std::string::npos, status};
        },
        3s, WaitHub::Ask::polled);
}

/// Waits until the power switch has answered all requests since `since`.
inline void wait_switch_idle(Lab& lab, size_t since) {
  lab.wait_until("the power switch to answer all requests", 30s, [&] {
    const size_t asked = lab.events().since(since, asked_for).size();
    const size_t done =
        lab.events().since(since, [](const Event& event) { return event.is(event_type::kPowerDone); }).size();
    return Seen{done >= asked, fmt::format("{} of {}", done, asked)};
  });
}

}  // namespace o2lab
