// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/worker.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace kernel_arm_test {

TEST(KernelArm, TrialsOnEitherKernelBeginAlike) {
  RegisteredCase one;
  one.spec.also_on = {"lab"};
  for (const char* kernel : {"lab", "lab@none"}) {
    const RegisteredCase here = case_for(one, {.kernel = kernel, .boots = true});
    EXPECT_EQ(flavour_in(here.spec, "lab"), kernel);
    EXPECT_TRUE(here.spec.fresh) << kernel << ": a checkpoint of its own is no common beginning";
  }
}

}  // namespace kernel_arm_test
}  // namespace o2lab
