// SPDX-License-Identifier: GPL-2.0-or-later
// A cluster resumed from a checkpoint must behave like one that has just booted.
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace checkpoint_cases {

/// The latest ready line on the console of `node`.
std::string ready_line(Lab& lab, const Node& node) {
  const std::vector<Event> said = lab.events().since(0, [&](const Event& event) {
    return event.node == node.number() && event.is(event_type::kConsoleLine) &&
           event.fields.value("text", "").find("o2lab: ready node=") != std::string::npos;
  });
  return said.empty() ? "" : said.back().fields.value("text", "");
}

LAB_CASE(Checkpoint, NodesHaveTheTimeOfTheRun, OnStack("o2cb"),
         Guards("nodes resumed from a checkpoint have the current wall clock time")) {
  for (Node* node : lab.nodes()) {
    const int64_t before = wall_offset_ns() + to_ns(Clock::now());
    const std::string told = node->sh("date +%s%N");
    const int64_t after = wall_offset_ns() + to_ns(Clock::now());
    // A busy host sets the clock of the guest late, and the guest keeps that offset.
    constexpr int64_t kSlack = 2'000'000'000;
    EXPECT_GE(std::stoll(told), before - kSlack) << node->name();
    EXPECT_LE(std::stoll(told), after + kSlack) << node->name();
  }
}

LAB_CASE(Checkpoint, NobodyNoticesThatTimeStoodStill, OnStack("o2cb"),
         Guards("nodes resumed from a checkpoint keep their connections, heartbeat state and DLM domain")) {
  // Longer than every heartbeat and connection timeout, so that any loss is reported by then.
  lab.let_pass("time to notice a lost connection or heartbeat",
               lab.topology().idle_timeout + 2 * Topology::heartbeat_period);
  // Look from the resume on, as a node lost then may be back when the body begins. Freshly booted nodes still
  // connect until then. Events marked restored are older than the checkpoint.
  const std::vector<Event> begun = lab.events().since(0, [](const Event& event) {
    return (event.source == event_source::kCase &&
            (event.is(event_type::kCaseStarted) || event.is(event_type::kCaseBody))) ||
           event.is(event_type::kCheckpointRestored);
  });
  const bool restored = begun.size() >= 3 && begun[begun.size() - 2].is(event_type::kCheckpointRestored);
  const Event& from = restored ? begun[begun.size() - 3] : begun.back();
  const std::vector<Event> changes = lab.events().since(0, [&](const Event& event) {
    const std::string what = event.fields.value("event", "");
    return event.at >= from.at && event.source == event_source::kTrace && what != "up" &&
           what != "connecting" && !event.fields.value("restored", false) &&
           (event.is(event_type::kConnection) || event.is(event_type::kMembershipChange));
  });
  for (const Event& event : changes)
    ADD_FAILURE() << "node" << event.node << ": " << event.kind << " " << event.fields.dump();
  const NodeSet all = numbers_of(lab.nodes());
  for (Node* node : lab.nodes()) {
    EXPECT_EQ(lab.o2cb().live_nodes(*node), all) << node->name();
    EXPECT_EQ(lab.o2cb().domain_nodes(*node), all) << node->name();
    node->sh("echo from " + node->name() + " > /mnt/" + node->name());
  }
  for (Node* node : lab.nodes())
    for (const Node* other : lab.nodes())
      EXPECT_EQ(node->sh("cat /mnt/" + other->name()), "from " + other->name() + "\n") << node->name();
}

LAB_CASE(Checkpoint, NodesBootWhereACaseAsksForIt, Nodes(1), Until(Ready::booted), FreshNodes(),
         Guards("a case that asks for freshly booted nodes gets them, and none from a checkpoint")) {
  EXPECT_NE(ready_line(lab, lab.node(1)).find("boot="), std::string::npos) << ready_line(lab, lab.node(1));
}

}  // namespace checkpoint_cases
}  // namespace o2lab
