// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/node_clock.h"

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <optional>
#include <thread>

#include "base/error.h"
#include "base/fd.h"
#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "base/time/clock_page.h"
#include "base/time/lab_clock_for_test.h"
#include "vm/clock_library.h"

namespace o2lab {
namespace node_clock_test {

class NodeClockTest : public testing::Test {
 protected:
  std::unique_ptr<LabClock> make(ClockSpeed pace, Accel accel) const {
    return make_lab_clock(dir_.path() / "clock", pace, accel, "");
  }
  /// Loads the library into this process as into the QEMU of node 1.
  static void* load_library(const LabClock& clock) {
    const NodeClock settings = node_clock(&clock, Accel::kvm);
    ::setenv(O2LAB_CLOCK_FILE, settings.file.c_str(), 1);
    ::setenv(O2LAB_CLOCK_NODE, "1", 1);
    return ::dlopen(settings.library.c_str(), RTLD_NOW);
  }
  const TemporaryDir dir_{fs::temp_directory_path()};
};

TEST_F(NodeClockTest, ProcessWithTheLibrarySeesLabTime) {
  with_own_clock([&] {
    const auto clock = make({10, 10}, Accel::kvm);
    void* library = load_library(*clock);
    ASSERT_NE(library, nullptr);
    const auto read = reinterpret_cast<int (*)(clockid_t, timespec*)>(::dlsym(library, "clock_gettime"));
    timespec now{};
    const TimePoint before = Clock::now();
    read(CLOCK_MONOTONIC, &now);
    const TimePoint there = from_ns(now.tv_sec * 1'000'000'000 + now.tv_nsec);
    EXPECT_LE(before, there);
    EXPECT_LE(there, Clock::now());
  });
}

TEST_F(NodeClockTest, SkipsNoTimeUntilTheRunnerKnowsThatANodeHasEnded) {
  with_own_clock([&] {
    const auto clock = make({10, 10}, Accel::kvm);
    void* library = load_library(*clock);
    ASSERT_NE(library, nullptr);
    const auto send = reinterpret_cast<ssize_t (*)(int, const msghdr*, int)>(::dlsym(library, "sendmsg"));
    const auto node_works = [&](std::string event) {
      iovec text{event.data(), event.size()};
      msghdr message{};
      message.msg_iov = &text;
      message.msg_iovlen = 1;
      send(-1, &message, 0);
      const std::string page = read_file(clock->file());
      return (reinterpret_cast<const o2lab_clock*>(page.data())->busy_mask >> 1 & 1) != 0;
    };
    EXPECT_FALSE(node_works(R"({"timestamp": {"seconds": 1}, "event": "STOP"})"));
    EXPECT_TRUE(node_works(R"({"timestamp": {"seconds": 1}, "event": "SHUTDOWN", "data": {"guest": true}})"));
    mark_node_stopped(1);
    EXPECT_FALSE(node_works(R"({"return": {}})"));
  });
}

TEST_F(NodeClockTest, MainLoopSleepsUntilItsTimeWithoutPolling) {
  with_own_clock([&] {
    const auto clock = make({1, 64}, Accel::kvm);
    void* library = load_library(*clock);
    ASSERT_NE(library, nullptr);
    const auto sleep = reinterpret_cast<int (*)(pollfd*, nfds_t, const timespec*, const sigset_t*)>(
        ::dlsym(library, "ppoll"));
    const UniqueFd event(::eventfd(0, EFD_CLOEXEC));
    pollfd file{event.get(), POLLIN, 0};
    const timespec limit{20, 0};
    const TimePoint begun = Clock::now();
    rusage before{};
    rusage after{};
    ::getrusage(RUSAGE_THREAD, &before);
    {
      std::optional<BusyScope> busy(std::in_place);
      const std::jthread other([&] {
        const BusyScope too;
        std::this_thread::sleep_for(300ms);
      });
      busy.reset();
      EXPECT_EQ(sleep(&file, 1, &limit, nullptr), 0);
    }
    ::getrusage(RUSAGE_THREAD, &after);
    EXPECT_GE(Clock::now() - begun, 20s);
    EXPECT_LT(Clock::now() - begun, 21s);
    EXPECT_LT(after.ru_nvcsw - before.ru_nvcsw, 150);
    const uint64_t one = 1;
    ASSERT_EQ(::write(event.get(), &one, sizeof one), 8);
    EXPECT_EQ(sleep(&file, 1, &limit, nullptr), 1);
    EXPECT_EQ(file.revents, POLLIN);
  });
}

TEST_F(NodeClockTest, SkipsNoTimeWhileAMessageIsUnreadUnlessTheReceiverHangs) {
  with_own_clock([&] {
    const auto clock = make({1, 64}, Accel::kvm);
    void* library = load_library(*clock);
    ASSERT_NE(library, nullptr);
    const auto sleep = reinterpret_cast<int (*)(pollfd*, nfds_t, const timespec*, const sigset_t*)>(
        ::dlsym(library, "ppoll"));
    const auto send =
        reinterpret_cast<ssize_t (*)(int, const void*, size_t, int, const sockaddr*, socklen_t)>(
            ::dlsym(library, "sendto"));
    int ends[2];
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
    const UniqueFd sender(ends[0]), receiver(ends[1]);
    const auto host_time_of_sleep = [&](timespec limit) {
      pollfd file{sender.get(), POLLIN, 0};
      const auto begun = HostClock::now();
      EXPECT_EQ(sleep(&file, 1, &limit, nullptr), 0);
      return HostClock::now() - begun;
    };
    ASSERT_EQ(send(sender.get(), "x", 1, 0, nullptr, 0), 1);
    EXPECT_GE(host_time_of_sleep({0, 100'000'000}), 90ms);
    EXPECT_LT(host_time_of_sleep({20, 0}), 10s);
    char byte = 0;
    ASSERT_EQ(::read(receiver.get(), &byte, 1), 1);
    ASSERT_EQ(send(sender.get(), "x", 1, 0, nullptr, 0), 1);
    EXPECT_GE(host_time_of_sleep({0, 100'000'000}), 90ms) << "the receiver has recovered";
  });
}

TEST_F(NodeClockTest, InstalledQemuAcceptsTheTscPatch) {
  with_own_clock([&] {
    const auto clock = make({1, 32}, Accel::tcg);
    const NodeClock settings = node_clock(clock.get(), Accel::tcg);
    const fs::path qemu_output = dir_.path() / "said";
    Process qemu = Process::start(
        {{"qemu-system-x86_64", "--version"},
         {{"LD_PRELOAD", settings.library}, {O2LAB_CLOCK_FILE, settings.file}, {O2LAB_CLOCK_NODE, "1"}},
         qemu_output});
    const auto status = qemu.wait(Deadline::in_host_time(60s));
    ASSERT_TRUE(status);
    EXPECT_TRUE(status->ok()) << read_file_or_empty(qemu_output);
  });
}

TEST_F(NodeClockTest, LibraryAttachesFromADirectoryWithASpace) {
  with_own_clock([&] {
    const auto clock = make({1, 32}, Accel::tcg);
    const fs::path copy = dir_.path() / "other host" / "clock.so";
    fs::create_directory(copy.parent_path());
    fs::copy_file(clock_library(), copy);
    const auto attaches = [&](const fs::path& library) {
      Process::start({{"qemu-system-x86_64", "--version"},
                      {{"LD_PRELOAD", library}, {O2LAB_CLOCK_FILE, clock->file()}, {O2LAB_CLOCK_NODE, "2"}},
                      dir_.path() / "output"})
          .wait(Deadline::in_host_time(60s));
      return take_clock_attachment(2);
    };
    EXPECT_TRUE(attaches(preloadable_path(copy, dir_.path())));
    EXPECT_FALSE(attaches(copy));
  });
}

TEST_F(NodeClockTest, IsNotCreatedWhereNodesCannotFollowIt) {
  EXPECT_EQ(make({}, Accel::tcg), nullptr);
  EXPECT_THROW(make_lab_clock(dir_.path() / "clock", {4, 4}, Accel::tcg, "qemu:///system"), Error);
  EXPECT_TRUE(node_clock(nullptr, Accel::tcg).file.empty());
}

TEST(DefaultClockSpeed, DefaultsToAutoWhereNodesSupportIt) {
  EXPECT_EQ(text_of(default_clock_speed(Accel::tcg, "")), "auto");
  EXPECT_EQ(text_of(default_clock_speed(Accel::kvm, "")), "real");
  EXPECT_EQ(text_of(default_clock_speed(Accel::tcg, "qemu:///system")), "real");
}

TEST(SpeedForAccel, KvmRateDependsOnTheHostLoad) {
  const ClockSpeed automatic = parse_clock_speed("auto");
  EXPECT_EQ(speed_for_accel(automatic, Accel::tcg, 0), automatic);
  EXPECT_EQ(text_of(speed_for_accel(automatic, Accel::kvm, 0.5)), "8");
  EXPECT_EQ(text_of(speed_for_accel(automatic, Accel::kvm, 1.5)), "2");
  EXPECT_EQ(text_of(speed_for_accel(automatic, Accel::kvm, 9)), "real");
  EXPECT_EQ(text_of(speed_for_accel({4, 4}, Accel::kvm, 9)), "4") << "chosen by the user";
}

TEST_F(NodeClockTest, IsCreatedForRealTimeAfterAFastClock) {
  with_own_clock([&] {
    const TimePoint begun = Clock::now();
    {
      const auto fast = make({40, 40}, Accel::tcg);
      while (Clock::now() - begun < 1s) {
      }
    }
    const auto real = make({}, Accel::tcg);
    ASSERT_NE(real, nullptr);
    EXPECT_TRUE(real->clock_speed().is_real_time());
    EXPECT_FALSE(node_clock(real.get(), Accel::tcg).file.empty());
    EXPECT_GE(Clock::now() - begun, 1s);
  });
}

TEST_F(NodeClockTest, KvmGuestsGetTheClockRate) {
  with_own_clock([&] {
    EXPECT_EQ(node_clock(make({4, 4}, Accel::kvm).get(), Accel::kvm).rate, 4);
    EXPECT_EQ(node_clock(make({4, 4}, Accel::tcg).get(), Accel::tcg).rate, 1);
    EXPECT_EQ(node_clock(make({1, 64}, Accel::kvm).get(), Accel::kvm).rate, kSkippingClockRate);
    EXPECT_EQ(node_clock(make({1, 64}, Accel::tcg).get(), Accel::tcg).rate, 1);
  });
}

}  // namespace node_clock_test
}  // namespace o2lab
