// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/kvm_choice.h"

#include <gtest/gtest.h>

#include "run/admission.h"

namespace o2lab {
namespace kvm_choice_test {

TEST(KvmChoice, OnlyLabsThatSkipTimeCountAsBusy) {
  RunOptions options;
  const auto labs = [&] { return automatic_worker_count(4, accel_for_admission(options)); };
  options.accel = Accel::kvm;
  options.kvm_may_skip_time = false;
  const int waiting = labs();
  EXPECT_GT(waiting, 5);
  options.kvm_may_skip_time = true;
  EXPECT_EQ(labs(), 5);
  options.clock = parse_clock_speed("real");
  EXPECT_EQ(labs(), waiting);
  options.clock.reset();
  options.libvirt_uri = "qemu:///system";
  EXPECT_EQ(labs(), waiting);
}

}  // namespace kvm_choice_test
}  // namespace o2lab
