// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/wait.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <thread>

namespace o2lab {
namespace wait_test {

TEST(WaitHub, EndsAsSoonAsItIsNotified) {
  WaitHub hub;
  std::atomic<bool> done = false;
  const TimePoint start = Clock::now();
  std::thread other([&] {
    done = true;
    hub.notify();
  });
  hub.wait(
      "the flag", Deadline::in(10s),
      [&] {
        return PredicateResult{done.load(), "unset"};
      },
      10s);
  other.join();
  EXPECT_LT(Clock::now() - start, 5s);
}

TEST(WaitHub, TimeoutNamesTheConditionAndTheLastState) {
  WaitHub hub;
  try {
    hub.wait(
        "node 2 to leave", Deadline::in(20ms),
        [] {
          return PredicateResult{false, "members 1 2 3"};
        },
        5ms);
    FAIL() << "did not time out";
  } catch (const Error& error) {
    EXPECT_EQ(error.kind(), ErrorKind::timeout);
    EXPECT_THAT(error.what(), testing::HasSubstr("node 2 to leave"));
    EXPECT_THAT(error.what(), testing::HasSubstr("members 1 2 3"));
  }
}

TEST(WaitHub, AnInterruptEndsTheWaitAtOnce) {
  WaitHub hub;
  std::atomic<bool> panicked = false;
  const WaitHub::Guard guard = hub.add_interrupt([&]() -> std::optional<Error> {
    if (panicked) return Error(ErrorKind::node_gone, "node 1 panicked");
    return std::nullopt;
  });
  std::thread other([&] {
    panicked = true;
    hub.notify();
  });
  EXPECT_THROW(hub.wait(
                   "anything", Deadline::in(10s), [] { return PredicateResult{}; }, 10s),
               Error);
  other.join();
}

TEST(WaitHub, DestroyingTheGuardRemovesTheInterrupt) {
  WaitHub hub;
  {
    const auto guard =
        hub.add_interrupt([]() -> std::optional<Error> { return Error(ErrorKind::infra, "no"); });
  }
  hub.wait("nothing", Deadline::in(1s), [] { return PredicateResult{true, ""}; });
}

TEST(WaitHub, PolledPredicateIgnoresNotifications) {
  WaitHub hub;
  std::atomic<bool> over = false;
  std::thread chatty([&] {
    while (!over) hub.notify();
  });
  int calls_made = 0;
  EXPECT_THROW(hub.wait(
                   "nothing", Deadline::in(100ms),
                   [&] {
                     ++calls_made;
                     return PredicateResult{};
                   },
                   30ms, WaitHub::Ask::polled),
               Error);
  over = true;
  chatty.join();
  EXPECT_LE(calls_made, 5);
}

TEST(WaitHub, PollIntervalGrowsWithTheWait) {
  WaitHub hub;
  int calls_made = 0;
  const auto never = [&] {
    ++calls_made;
    return PredicateResult{};
  };
  EXPECT_THROW(hub.wait("nothing", Deadline::in(500ms), never, 1ms, WaitHub::Ask::polled), Error);
  EXPECT_LE(calls_made, 220);  // 50 in 50 ms, then 2 % apart
}

TEST(WaitHub, DescribesTheLongestWait) {
  WaitHub hub;
  EXPECT_EQ(hub.longest_wait(), "");
  std::string message;
  hub.wait(
      "node1 to boot", Deadline::in(10s),
      [&] {
        message = hub.longest_wait();
        return PredicateResult{message.find("it is early") != std::string::npos, "it is early"};
      },
      1ms);
  EXPECT_THAT(message, testing::MatchesRegex(".* for node1 to boot: it is early"));
  EXPECT_EQ(hub.longest_wait(), "");
}

}  // namespace wait_test
}  // namespace o2lab
