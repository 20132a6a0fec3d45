// SPDX-License-Identifier: GPL-2.0-or-later
// A cluster resumed from a checkpoint must behave like one that has just booted.
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace checkpoint_cases {

/// Returns the most recent "o2lab: ready" line on the console of `node`.
std::string last_boot_ready_console_line(Lab& lab, const Node& node) {
  const std::vector<Event> lines = lab.events().since(0, [&](const Event& event) {
    return event.node == node.number() && event.is(event_type::kConsoleLine) &&
           event.fields.value("text", "").find("o2lab: ready node=") != std::string::npos;
  });
  return lines.empty() ? "" : lines.back().fields.value("text", "");
}

LAB_CASE(Checkpoint, NodesHaveTheTimeOfTheRun, OnStack("o2cb"),
         Guards("nodes resumed from a checkpoint have the current wall clock time")) {
  for (Node* node : lab.nodes()) {
    const int64_t before = wall_offset_ns() + to_ns(Clock::now());
    const std::string guest_time = node->sh("date +%s%N");
    const int64_t after = wall_offset_ns() + to_ns(Clock::now());
    // The guest's wall clock may differ from the host's by this many nanoseconds, because on a busy host the
    // guest's clock is set late and keeps that offset.
    constexpr int64_t kSlack = 2'000'000'000;
    EXPECT_GE(std::stoll(guest_time), before - kSlack) << node->name();
    EXPECT_LE(std::stoll(guest_time), after + kSlack) << node->name();
  }
}

LAB_CASE(Checkpoint, NobodyNoticesThatTimeStoodStill, OnStack("o2cb"),
         Guards("nodes resumed from a checkpoint keep their connections, heartbeat state and DLM domain")) {
  // This wait is longer than every heartbeat and connection timeout, so any loss is reported before it ends.
  lab.let_pass("time to notice a lost connection or heartbeat",
               lab.topology().idle_timeout + 2 * Topology::heartbeat_period);
  // Check the events since the resume, because a node that was lost at the resume may be back when the case
  // body begins. Freshly booted nodes are still connecting until the body begins, so for them the check
  // starts there. Events that are marked "restored" are older than the checkpoint.
  const std::vector<Event> markers = lab.events().since(0, [](const Event& event) {
    return (event.source == event_source::kCase &&
            (event.is(event_type::kCaseStarted) || event.is(event_type::kCaseBodyStarted))) ||
           event.is(event_type::kCheckpointRestored);
  });
  const bool restored =
      markers.size() >= 3 && markers[markers.size() - 2].is(event_type::kCheckpointRestored);
  const Event& from = restored ? markers[markers.size() - 3] : markers.back();
  const std::vector<Event> changes = lab.events().since(0, [&](const Event& event) {
    const std::string what = event.fields.value("event", "");
    return event.at >= from.at && event.source == event_source::kTrace && what != "up" &&
           what != "connecting" && !event.fields.value("restored", false) &&
           (event.is(event_type::kO2netConnectionChanged) || event.is(event_type::kMembershipChange));
  });
  for (const Event& event : changes)
    ADD_FAILURE() << "node" << event.node << ": " << event.kind << " " << event.fields.dump();
  // Any lab may restore the checkpoint, also one whose clock has skipped nothing yet.
  if (restored) {
    EXPECT_LE(std::stoll(lab.node(1).sh("stat -c %Y /mnt/lost+found")), std::time(nullptr))
        << "the volume was formatted in the future";
  }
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

LAB_CASE(
    Checkpoint, RestoredNodesAreSetUpLikeBootedOnes, Nodes(2), Volumes(2), Until(Ready::booted), Nightly(),
    Guards(
        "restored nodes have their own identities, and the modules, devices and mounts of a booted node")) {
  for (const char* identity :
       {"hostname", "cat /proc/sys/kernel/random/boot_id", "head -c 16 /dev/urandom | od -x",
        "cat /sys/class/net/eth0/address", "cat /sys/class/net/eth1/address"})
    EXPECT_NE(lab.node(1).sh(identity), lab.node(2).sh(identity)) << identity;
  const std::string describe_setup =
      "cut -d' ' -f1 /proc/modules | sort; cut -d' ' -f1-3 /proc/mounts; ls /dev; readlink /dev/shared0; "
      "readlink /dev/shared1; grep . /sys/block/*/size; md5sum /dev/vdb; hostname; cat /proc/cmdline";
  Node& node = lab.node(2);
  const std::string restored = node.sh(describe_setup);
  const std::string first_boot_id = node.sh("touch /tmp/before; cat /proc/sys/kernel/random/boot_id");
  lab.kill(node);
  lab.cluster().boot({&node});  // an emulated node restarts from its base
  EXPECT_EQ(restored, node.sh(describe_setup));
  EXPECT_NE(first_boot_id, node.sh("cat /proc/sys/kernel/random/boot_id"));
  EXPECT_FALSE(node.run("test -e /tmp/before").ok());
  lab.kill(node);
  node.power_on();
  lab.cluster().wait_booted({&node});
  EXPECT_NE(last_boot_ready_console_line(lab, node).find("boot="), std::string::npos);
  EXPECT_EQ(restored, node.sh(describe_setup));
}

LAB_CASE(Checkpoint, NodesBootWhereACaseAsksForIt, Nodes(1), Until(Ready::booted), FreshNodes(),
         Guards("a case that asks for freshly booted nodes gets them, and none from a checkpoint")) {
  EXPECT_NE(last_boot_ready_console_line(lab, lab.node(1)).find("boot="), std::string::npos)
      << last_boot_ready_console_line(lab, lab.node(1));
}

}  // namespace checkpoint_cases
}  // namespace o2lab
