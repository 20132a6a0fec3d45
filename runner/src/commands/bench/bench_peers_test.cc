// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_peers.h"

#include <gmock/gmock.h>
#include <signal.h>

#include "base/error.h"
#include "base/files/temporary_dir.h"
#include "base/text/strings.h"
#include "base/wait.h"

namespace o2lab {
namespace bench_peers_test {

using testing::HasSubstr;

struct TimedRun : testing::Test {
  TemporaryDir dir{fs::temp_directory_path()};
  fs::path out = dir.path() / "out";
  StopFd stop;

  std::string error_of(const std::string& script, Duration limit) {
    try {
      time_command_in_seconds({"sh", "-c", script}, out, limit, stop);
    } catch (const Error& error) {
      return error.what();
    }
    return "no error";
  }
};

TEST_F(TimedRun, MeasuresTheProgram) {
  const double seconds = time_command_in_seconds({"sleep", "0.3"}, out, 30s, stop);
  EXPECT_GE(seconds, 0.3);
  EXPECT_LT(seconds, 20);
}

TEST_F(TimedRun, FailsWithTheLastLineOfAProgramThatFails) {
  EXPECT_THAT(error_of("echo first; echo 'no room'; echo; exit 7", 30s), HasSubstr("exit 7: no room"));
  EXPECT_THAT(error_of("exit 1", 30s), HasSubstr("exit 1"));
}

TEST_F(TimedRun, KillsTheProcessGroupOnTimeout) {
  EXPECT_THAT(error_of("sleep 600 & echo $!; wait", 500ms), HasSubstr("still running after"));
  const pid_t child = std::stoi(read_file(out));
  WaitHub hub;
  hub.wait("the program's child to end", Deadline::in(20s), [&] {
    const std::string stat = read_file_or_empty(fmt::format("/proc/{}/stat", child));
    return PredicateResult{stat.empty() || contains(stat, ") Z "), "runs"};
  });
}

TEST_F(TimedRun, EndsWhenInterrupted) {
  stop.raise();
  const TimePoint begun = Clock::now();
  EXPECT_EQ(error_of("exec sleep 600", 300s), "interrupted");
  EXPECT_LT(Clock::now() - begun, 60s);
}

using testing::ElementsAre;
using testing::HasSubstr;

struct PeerComparisonTest : testing::Test {
  StopFd stop;
  std::string order;
  std::function<double()> ours = [this] {
    order += 'o';
    return 2.0;
  };
  std::function<double()> theirs = [this] {
    order += 't';
    return 8.0;
  };
};

TEST_F(PeerComparisonTest, AlternatesTheOrderAndRecordsTheRatio) {
  OtherToolComparison peer("a / b", "b", "", stop);
  EXPECT_EQ(peer.measure(ours, theirs, true), "2.00 s, b 8.00 s (0.250)");
  peer.measure(ours, theirs, true);
  EXPECT_EQ(order, "otto");
  EXPECT_THAT(peer.metric().values, ElementsAre(0.25, 0.25));
  EXPECT_TRUE(peer.metric().meets_goal());
}

TEST_F(PeerComparisonTest, IgnoresTheWarmUp) {
  OtherToolComparison peer("a / b", "b", "", stop);
  EXPECT_THAT(peer.measure(ours, theirs, false), HasSubstr("(0.250)"));
  EXPECT_FALSE(peer.metric().measured());
}

TEST_F(PeerComparisonTest, SkipsAMissingPeer) {
  OtherToolComparison peer("a / b", "b", "no b: get one", stop);
  EXPECT_EQ(peer.measure(ours, theirs, true), "not compared with b");
  EXPECT_EQ(order, "");
  EXPECT_EQ(peer.metric().unavailable_reason, "no b: get one");
}

TEST_F(PeerComparisonTest, ReportsAFailingPeer) {
  OtherToolComparison peer("a / b", "b", "", stop);
  peer.measure(ours, theirs, true);
  const auto failing = []() -> double { fail(ErrorKind::infra, "b: exit 1: no room"); };
  EXPECT_EQ(peer.measure(ours, failing, true), "b failed: b: exit 1: no room");
  EXPECT_FALSE(peer.metric().measured());
  EXPECT_THAT(format_benchmark_table({peer.metric()}), HasSubstr("b: exit 1: no room"));
}

TEST_F(PeerComparisonTest, PropagatesOwnErrorsAndInterruptions) {
  OtherToolComparison peer("a / b", "b", "", stop);
  const auto failing = []() -> double { fail(ErrorKind::infra, "interrupted"); };
  EXPECT_THROW(peer.measure(failing, theirs, true), Error);
  stop.raise();
  EXPECT_THROW(peer.measure(ours, failing, true), Error);
}

}  // namespace bench_peers_test
}  // namespace o2lab
