// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers for the cases in which the kernel refuses a mount because the heartbeat area on disk shows that
// another cluster or heartbeat mode uses the volume.
#pragma once

#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab::mode_guard_cases {

/// Expects `command` to fail on `node`, and the kernel of node `logging_node` to log `reason`.
inline void expect_refused(Lab& lab, Node& node, const std::string& command, int logging_node,
                           const std::string& reason) {
  const size_t before = lab.events().position();
  const CommandResult result = node.run(command, 120s);
  lab.step(fmt::format("{}: {}", command, result.err));
  ASSERT_FALSE(result.ok()) << node.name() << " was not refused: " << command;
  lab.wait_event("the reason for the refusal", before, 10s, line_of(logging_node, reason));
}

/// Creates the volume's heartbeat region on `node`, with `node` as the only member.
inline void create_single_member_region(Lab& lab, Node& node) {
  UserRegion region = lab.region(node, lab.o2cb().uuid());
  ASSERT_EQ(region.make(), "ok");
  ASSERT_EQ(region.link(node.number()).substr(0, 2), "ok");
}

/// Returns the number of sectors that `node` has written to the first volume since it booted.
inline std::string sectors_written(Node& node) {
  return node.sh("set -- $(cat /sys/class/block/$(basename $(readlink -f /dev/shared0))/stat); echo ${7:?}");
}

/// Waits until the node has submitted a write to the volume that has not completed.
inline void wait_write_in_flight(Lab& lab, Node& node) {
  lab.wait_until(fmt::format("a write of {} to be in flight", node.name()), 30s, [&] {
    const CommandResult writes = node.run(
        "set -- $(cat /sys/class/block/$(basename $(readlink -f /dev/shared0))/inflight); [ $2 -gt 0 ]");
    return PredicateResult{writes.ok(), "no write is in flight"};
  });
}

/// Name in earlier releases.
inline void link_only_itself(Lab& lab, Node& node) {
  create_single_member_region(lab, node);
}

}  // namespace o2lab::mode_guard_cases
