// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/accel.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "base/error.h"

namespace o2lab {
namespace accel_test {

using testing::HasSubstr;

TEST(Accel, ProbeEndsInTimeAndGivesAReason) {
  const TimePoint start = Clock::now();
  const KvmProbe probe = probe_kvm();
  EXPECT_LT(Clock::now() - start, 3s);
  EXPECT_FALSE(probe.reason.empty());
  RecordProperty("kvm", probe.reason);
}

TEST(Accel, HangingProbeTimesOut) {
  // No KVM runs a million rounds in 1 us.
  if (::access("/dev/kvm", R_OK | W_OK) != 0) GTEST_SKIP() << "no /dev/kvm that this user may open";
  const KvmProbe probe = probe_kvm("/dev/kvm", 1us);
  EXPECT_FALSE(probe.usable);
  EXPECT_THAT(probe.reason, HasSubstr("did not end within"));
}

TEST(Accel, ProbeIsRetriedAfterATimeout) {
  std::vector<Duration> limits;
  const auto slow_at_first = [&](Duration limit) {
    limits.push_back(limit);
    return limits.size() == 1 ? KvmProbe{false, "slow", true} : KvmProbe{true, "fast"};
  };
  EXPECT_TRUE(probe_with_retry(slow_at_first, 300ms).usable);
  EXPECT_THAT(limits, testing::ElementsAre(300ms, 600ms));
  int probes = 0;
  EXPECT_FALSE(probe_with_retry([&](Duration) { return ++probes, KvmProbe{false, "none"}; }, 300ms).usable);
  EXPECT_EQ(probes, 1) << "a missing device is not probed again";
}

TEST(Accel, AKvmThatInterpretsIsNotUsableEvenIfItsLoopEndsInTime) {
  EXPECT_TRUE(probe_result_for_loop_time(2ms).usable);
  EXPECT_FALSE(probe_result_for_loop_time(550ms).usable);
}

TEST(Accel, EachFailureHasItsOwnMessage) {
  EXPECT_THAT(probe_kvm("/nonexistent/kvm").reason, HasSubstr("does not exist"));
  EXPECT_THAT(probe_kvm("/dev/null").reason, HasSubstr("does not support the stable KVM API"));
}

TEST(Accel, JoiningTheGroupIsAdvisedOnlyWhereItHelps) {
  constexpr gid_t kForeign = 54321;
  EXPECT_THAT(permission_remedy("/dev/kvm", 0660, kForeign), HasSubstr("adduser $USER 54321"));
  EXPECT_THAT(permission_remedy("/dev/kvm", 0600, kForeign), HasSubstr("mode 600"));
  EXPECT_THAT(permission_remedy("/dev/kvm", 0600, kForeign), HasSubstr("chmod 660 /dev/kvm"));
  EXPECT_THAT(permission_remedy("/dev/kvm", 0660, 0), HasSubstr("chgrp kvm"))
      << "never advise joining the group root";
}

TEST(Accel, NamesRoundTripAndOthersAreRefused) {
  for (const Accel accel : {Accel::automatic, Accel::kvm, Accel::tcg})
    EXPECT_EQ(accel_from(name_of(accel)), accel);
  try {
    accel_from("xen");
    FAIL() << "xen was accepted";
  } catch (const Error& e) {
    EXPECT_EQ(e.kind(), ErrorKind::input);
  }
}

TEST(Accel, AutomaticFallsBackToTcgWithANotice) {
  EXPECT_EQ(resolve(Accel::automatic, [] { return KvmProbe{true, "fast"}; }).accel, Accel::kvm);
  const ResolvedAccel fallen = resolve(Accel::automatic, [] { return KvmProbe{false, "hangs"}; });
  EXPECT_EQ(fallen.accel, Accel::tcg);
  EXPECT_THAT(fallen.notice, HasSubstr("hangs"));
}

TEST(Accel, ExplicitAcceleratorIsUsedOrFails) {
  EXPECT_EQ(resolve(Accel::kvm, [] { return KvmProbe{true, ""}; }).accel, Accel::kvm);
  try {
    resolve(Accel::kvm, [] { return KvmProbe{false, "hangs"}; });
    FAIL() << "an unusable KVM was accepted";
  } catch (const Error& e) {
    EXPECT_EQ(e.kind(), ErrorKind::environment);
    EXPECT_THAT(e.what(), HasSubstr("hangs"));
  }
  bool probed = false;
  const ResolvedAccel tcg = resolve(Accel::tcg, [&] { return probed = true, KvmProbe{}; });
  EXPECT_EQ(tcg.accel, Accel::tcg);
  EXPECT_FALSE(probed);
}

}  // namespace accel_test
}  // namespace o2lab
