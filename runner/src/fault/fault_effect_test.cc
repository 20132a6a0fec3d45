// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/fault_effect.h"

#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace fault_effect_test {

TEST(FaultEffect, OnlyAnUndeclaredZeroIsAMiss) {
  const TemporaryDir dir{testing::TempDir()};
  EventLog events(dir.path() / "events.jsonl");
  FaultEffect{"earlier case", "frame", 0}.log_to(events);
  const size_t position = events.position();
  for (const FaultEffect& effect : std::vector<FaultEffect>{{"hit", "frame", 1},
                                                            {"unknown", "frame", std::nullopt},
                                                            {"declared", "frame", 0, true},
                                                            {"cut node1", "frame", 0, false, 2s},
                                                            {"cut node1", "frame", 0}})
    effect.log_to(events);
  const std::vector<MissedFault> missed = missed_faults(events, position);
  ASSERT_EQ(missed.size(), 1U);
  EXPECT_THAT(missed[0].message,
              testing::StartsWith("the fault \"cut node1\" had no effect: it affected no frame"));
  EXPECT_EQ(missed[0].lasted, 2s);
}

TEST(FaultEffect, LinkFaultCountsOnlyItsOwnFrames) {
  const LinkStats stats{.frames = 100, .dropped_by_policy = 7, .lost = 2, .delayed = 3};
  EXPECT_EQ(frames_affected_by({.drop = true}, stats), 7U);
  EXPECT_EQ(frames_affected_by({.cut_corosync_links = 1}, stats), 7U);
  EXPECT_EQ(frames_affected_by({.reset = true}, stats), 0U);
  EXPECT_EQ(frames_affected_by({.loss = 0.5, .delay = 1s}, stats), 5U);
}

}  // namespace fault_effect_test
}  // namespace o2lab
