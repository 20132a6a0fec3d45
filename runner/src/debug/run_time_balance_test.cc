// SPDX-License-Identifier: GPL-2.0-or-later
#include "debug/run_time_balance.h"

#include <gtest/gtest.h>

namespace o2lab::run_time_balance_test {

TEST(RunTimeBalance, PeersFollowALongRunButNoSingleStep) {
  RunTimeBalance balance;
  const RunTimeBalance::Time start{1h};
  EXPECT_FALSE(balance.peers_must_follow(start));
  balance.set_target_running(true, start);
  EXPECT_FALSE(balance.peers_must_follow(start + 1ms));
  EXPECT_TRUE(balance.peers_must_follow(start + RunTimeBalance::kLongRun));
  balance.set_target_running(false, start + 1ms);
  EXPECT_FALSE(balance.peers_must_follow(start + 1h));
  EXPECT_FALSE(balance.peers_must_start_first(start + 1h));
}

TEST(RunTimeBalance, TargetCatchesUpWithPeersThatWereSlowToPause) {
  RunTimeBalance balance;
  const RunTimeBalance::Time start{1h};
  balance.set_peers_running(true, start);
  balance.set_peers_running(false, start + 500ms);
  balance.set_target_running(true, start + 1s);
  EXPECT_FALSE(balance.peers_must_follow(start + 1499ms));
  EXPECT_TRUE(balance.peers_must_follow(start + 1500ms));
}

TEST(RunTimeBalance, ManyShortRunsKeepBothSidesLevel) {
  constexpr Duration kStep = 2ms, kPauseLatency = 50ms;
  RunTimeBalance balance;
  RunTimeBalance::Time now{1h};
  Duration lead = Duration::zero();
  for (int step = 0; step < 10'000; ++step) {
    const bool with_peers = balance.peers_must_start_first(now);
    balance.set_peers_running(with_peers, now);
    balance.set_target_running(true, now);
    balance.set_target_running(false, now += kStep);
    balance.set_peers_running(false, now += kPauseLatency);
    lead += with_peers ? -kPauseLatency : kStep;
    ASSERT_LE(std::chrono::abs(lead), RunTimeBalance::kMaxLead + kStep);
  }
}

}  // namespace o2lab::run_time_balance_test
