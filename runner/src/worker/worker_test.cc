// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/worker.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace worker_test {

TEST(CaseForTrial, AppliesTheKernelAndForcesABoot) {
  RegisteredCase one;
  one.spec.also_on = {"lab"};
  for (const char* kernel : {"lab", "lab@none"}) {
    const RegisteredCase here = case_with_trial_overrides(one, {.kernel = kernel, .boots = true});
    EXPECT_EQ(effective_flavour(here.spec, "lab"), kernel);
    EXPECT_TRUE(here.spec.fresh) << kernel
                                 << ": both kernels must boot instead of using separate checkpoints";
  }
}

}  // namespace worker_test
}  // namespace o2lab
