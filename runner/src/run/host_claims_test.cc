// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/host_claims.h"

#include <gtest/gtest.h>

namespace o2lab::host_claims_test {

/// A host with three labs and 10 bytes.
class ClaimsOnHost : public testing::Test {
 protected:
  int start(int rank, LabUse use) {
    const int id = claims_.add(rank, use);
    EXPECT_TRUE(claims_.admit_command(id));
    return id;
  }
  /// Each running trial has one byte.
  bool admits(int id, int running, uint64_t memory = 1) {
    return claims_.admit_trial(id, {{running, {static_cast<uint64_t>(running)}}, {memory}});
  }
  HostClaims claims_{3, {10, 100}};
};

TEST_F(ClaimsOnHost, ALaterRowGetsOnlyTheLabsThatAreLeft) {
  const int first = start(0, LabUse::many), second = claims_.add(1, LabUse::many);
  for (int running = 0; running < 4; ++running) {
    EXPECT_FALSE(claims_.admit_command(second));
    EXPECT_EQ(admits(first, running), running < 3);
  }
  claims_.set_running(first, {2, {2}});
  EXPECT_TRUE(claims_.admit_command(second));
  EXPECT_TRUE(admits(second, 0));
  EXPECT_FALSE(admits(second, 1));
  claims_.remove(first);
  EXPECT_TRUE(admits(second, 1));
}

TEST_F(ClaimsOnHost, ABisectionGetsEvenTheLastLabOfALaterRow) {
  claims_ = {1, {10, 100}};
  const int later = start(1, LabUse::many);
  EXPECT_TRUE(admits(later, 0));
  const int bisection = claims_.add(0, LabUse::one);
  EXPECT_FALSE(claims_.admit_command(bisection));
  EXPECT_FALSE(admits(later, 0));
  EXPECT_TRUE(claims_.admit_command(bisection));
}

TEST_F(ClaimsOnHost, ATrialThatIsTooLargeWaitsAndThenRunsAlone) {
  const int large = start(0, LabUse::one), small = start(0, LabUse::one);
  EXPECT_TRUE(admits(small, 0));
  EXPECT_FALSE(admits(large, 0, 20));
  EXPECT_FALSE(admits(small, 0));
  EXPECT_TRUE(admits(large, 0, 20));
  EXPECT_FALSE(admits(small, 0));
}

TEST_F(ClaimsOnHost, ABusyHostRunsOneTrialOfAllRows) {
  const int first = start(0, LabUse::one), second = start(1, LabUse::one);
  const HostClaims::TrialRequest request{.running = {}, .next = {1}, .is_host_busy = true};
  EXPECT_TRUE(claims_.admit_trial(first, request));
  EXPECT_FALSE(claims_.admit_trial(second, request));
}

TEST_F(ClaimsOnHost, ARowMayHaveMoreJobsThanTheNight) {
  EXPECT_TRUE(claims_.admit_trial(start(0, LabUse::many), {.running = {3, {3}}, .next = {1}, .max_labs = 4}));
}

TEST_F(ClaimsOnHost, UnmanagedCommandsTakeTurnsOnASmallHost) {
  claims_ = {3, {1ULL << 40, 100}};
  start(0, LabUse::unmanaged);
  EXPECT_FALSE(claims_.admit_command(claims_.add(0, LabUse::unmanaged)));
}

}  // namespace o2lab::host_claims_test
