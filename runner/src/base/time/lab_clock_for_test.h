// SPDX-License-Identifier: GPL-2.0-or-later
// Isolates unit tests that change the speed of Clock.
#pragma once

#include <gtest/gtest.h>
#include <sys/wait.h>

#include "base/process/child.h"

namespace o2lab {

/// Runs `test` in a child process: a clock that ran faster stays ahead of the host's, which would affect
/// other tests.
inline void with_own_clock(const std::function<void()>& test) {
  const pid_t child = fork_child([&] {
    test();
    return testing::Test::HasFailure() ? 1 : 0;
  });
  int status = 0;
  ::waitpid(child, &status, 0);
  EXPECT_EQ(status, 0) << "see above";
}

}  // namespace o2lab
