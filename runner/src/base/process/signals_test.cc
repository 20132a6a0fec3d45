// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/signals.h"

#include <gtest/gtest.h>

#include "base/error.h"

namespace o2lab {
namespace signals_test {

TEST(StopSignalHandler, SignalRaisesTheStopInsteadOfKilling) {
  const StopSignalHandler signals;
  EXPECT_FALSE(signals.stop().raised());
  ::raise(SIGTERM);
  ::raise(SIGINT);
  EXPECT_TRUE(signals.stop().raised());
  EXPECT_EQ(signals.first_signal_received(), SIGTERM);
}

TEST(StopSignalHandler, RestoresThePreviousHandlers) {
  struct sigaction before {};
  ::sigaction(SIGHUP, nullptr, &before);
  { const StopSignalHandler signals; }
  struct sigaction after {};
  ::sigaction(SIGHUP, nullptr, &after);
  EXPECT_EQ(after.sa_handler, before.sa_handler);
}

TEST(StopSignalHandler, OnlyOneMayExist) {
  const StopSignalHandler signals;
  EXPECT_THROW(StopSignalHandler second, Error);
}

}  // namespace signals_test
}  // namespace o2lab
