// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/parallel.h"

#include <gtest/gtest.h>

#include <atomic>
#include <latch>

#include "base/error.h"

namespace o2lab {
namespace side_by_side_test {

TEST(RunInParallel, AllCallsRunConcurrently) {
  std::latch all(8);  // hangs unless all run concurrently
  std::atomic<size_t> sum = 0;
  run_in_parallel(8, [&](size_t index) {
    all.arrive_and_wait();
    sum += index;
  });
  EXPECT_EQ(sum, 28);
}

TEST(RunInParallel, WaitsForAllCallsAndCombinesTheirErrors) {
  std::atomic<size_t> done = 0;
  try {
    run_in_parallel(4, [&](size_t index) {
      if (index == 1) fail(ErrorKind::timeout, "first");
      if (index == 2) fail(ErrorKind::check, "second");
      ++done;
    });
    ADD_FAILURE() << "nothing thrown";
  } catch (const Error& error) {
    EXPECT_EQ(error.kind(), ErrorKind::timeout);
    EXPECT_STREQ(error.what(), "first; second");
  }
  EXPECT_EQ(done, 2);
}

}  // namespace side_by_side_test
}  // namespace o2lab
