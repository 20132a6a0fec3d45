// SPDX-License-Identifier: GPL-2.0-or-later
#include "job_runner.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#include <fstream>

#include "superblock_reader.h"
#include "test/testing.h"
#include "watch.h"

namespace o2member {
namespace {

constexpr Milliseconds kLong{600'000};

JobRunner::Result wait_result(JobRunner& runner) {
  JobRunner::Result result{};
  for (;;) {
    const bool readable = is_readable_in_a_minute(runner.descriptor());
    EXPECT_TRUE(readable);
    // The descriptor also becomes readable, without a result, when the supervisor dies.
    if (runner.next_result(result) || !readable) return result;
  }
}

using JobRunnerTest = DirectoryTest;

TEST_F(JobRunnerTest, ReportsSuccessByExitStatus) {
  JobRunner runner(make_shell_job("test node2 ="), kLong);
  ASSERT_TRUE(runner.submit(2, 7, "node2"));
  JobRunner::Result result = wait_result(runner);
  EXPECT_EQ(result.node, 2U);
  EXPECT_EQ(result.request_id, 7U);
  EXPECT_TRUE(result.success);
  ASSERT_TRUE(runner.submit(3, 8, "node3"));
  result = wait_result(runner);
  EXPECT_EQ(result.node, 3U);
  EXPECT_FALSE(result.success);
  EXPECT_FALSE(runner.next_result(result)) << "each result is reported once";
}

TEST_F(JobRunnerTest, MissingOrKilledCommandFails) {
  JobRunner missing(make_shell_job("/nowhere/fence"), kLong);
  ASSERT_TRUE(missing.submit(2, 1, "node2"));
  EXPECT_FALSE(wait_result(missing).success);
  JobRunner killed(make_shell_job("kill -9 $$;"), kLong);
  ASSERT_TRUE(killed.submit(2, 1, "node2"));
  EXPECT_FALSE(wait_result(killed).success);
}

TEST_F(JobRunnerTest, HungJobDoesNotBlockOtherJobs) {
  const std::string gate = make_fifo();
  JobRunner runner(make_shell_job("f() { [ \"$1\" = node3 ] || read line <" + gate + "; }; f"), kLong);
  ASSERT_TRUE(runner.submit(2, 1, "node2"));
  ASSERT_TRUE(runner.submit(3, 2, "node3"));
  EXPECT_EQ(wait_result(runner).node, 3U);
  std::ofstream(gate) << "go\n";
  EXPECT_EQ(wait_result(runner).node, 2U);
}

TEST_F(JobRunnerTest, JobFailsAfterItsTimeout) {
  JobRunner runner(make_shell_job("sleep 600; true"), Milliseconds(50));
  ASSERT_TRUE(runner.submit(2, 1, "node2"));
  const JobRunner::Result result = wait_result(runner);
  EXPECT_EQ(result.request_id, 1U);
  EXPECT_FALSE(result.success);
}

// A traced process cannot be reaped until its tracer has seen the exit. It therefore lingers after SIGKILL,
// like a process that is blocked on a disk.
TEST_F(JobRunnerTest, UnkillableJobIsReportedAsFailedOnce) {
  const std::string fifo = make_fifo();
  JobRunner runner(make_shell_job("echo $$ >" + fifo + "; exec sleep 600; true"), Milliseconds(1000));
  ASSERT_TRUE(runner.submit(2, 1, "node2"));
  pid_t pid = 0;
  std::ifstream(fifo) >> pid;
  if (::ptrace(PTRACE_SEIZE, pid, nullptr, nullptr) != 0) GTEST_SKIP() << "ptrace is not permitted here";
  JobRunner::Result result = wait_result(runner);
  EXPECT_EQ(result.request_id, 1U);
  EXPECT_FALSE(result.success);
  ASSERT_EQ(::waitpid(pid, nullptr, __WALL), pid);
  ASSERT_TRUE(runner.submit(2, 2, "node2"));
  std::ifstream(fifo) >> pid;
  EXPECT_EQ(wait_result(runner).request_id, 2U) << "each result is reported once";
}

TEST_F(JobRunnerTest, RejectsNamesThatAreTooLong) {
  JobRunner runner(make_shell_job("[ $# -eq 1 ] && test 'a b' = "), kLong);
  EXPECT_FALSE(runner.submit(2, 1, std::string(64, 'n').c_str())) << "a name must never be truncated";
  EXPECT_TRUE(runner.submit(2, 1, std::string(63, 'n').c_str()));
  EXPECT_FALSE(wait_result(runner).success);
}

TEST_F(JobRunnerTest, RestartsADeadSupervisorAndResubmitsItsJobs) {
  const std::string first = dir_ + "/first";
  JobRunner runner(
      [&](const char* /*name*/) {
        if (::mkdir(first.c_str(), 0700) != 0) return 0;
        ::kill(::getppid(), SIGKILL);
        for (;;) ::pause();  // dies with the supervisor
      },
      kLong);
  ASSERT_TRUE(runner.submit(2, 9, "node2"));
  const JobRunner::Result result = wait_result(runner);
  EXPECT_EQ(result.node, 2U);
  EXPECT_EQ(result.request_id, 9U);
  EXPECT_TRUE(result.success) << "the job ran again";
}

TEST_F(JobRunnerTest, DestructorKillsRunningJobs) {
  const std::string fifo = make_fifo();
  auto runner = std::make_unique<JobRunner>(make_shell_job("exec 3>" + fifo + "; sleep 600; true"), kLong);
  ASSERT_TRUE(runner->submit(2, 1, "node2"));
  const int end = ::open(fifo.c_str(), O_RDONLY | O_CLOEXEC);
  runner.reset();
  char byte = 0;
  EXPECT_EQ(::read(end, &byte, 1), 0) << "all processes that had the FIFO open have exited";
  ::close(end);
}

// Corosync considers a process alive as long as any process holds its connection open.
TEST_F(JobRunnerTest, SupervisorClosesInheritedDescriptors) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const JobRunner runner(make_shell_job("true"), kLong);
  ::close(ends[1]);
  char byte = 0;
  EXPECT_EQ(::read(ends[0], &byte, 1), 0);
  ::close(ends[0]);
}

std::string oom_score_of(const std::string& process) {
  return system_host().read_trimmed("/proc/" + process + "/oom_score_adj");
}

TEST_F(JobRunnerTest, OnlyTheSupervisorIsExemptFromTheOomKiller) {
  const std::string before = oom_score_of("self");
  JobRunner runner(
      [&](const char* /*name*/) {
        if (oom_score_of("self") != before) return 1;
        // Without the privilege to lower the score, the supervisor keeps the caller's score.
        return oom_score_of(std::to_string(::getppid())) == "-1000" || !set_oom_score("-1000") ? 0 : 2;
      },
      kLong);
  ASSERT_TRUE(runner.submit(2, 1, "node2"));
  EXPECT_TRUE(wait_result(runner).success);
}

TEST_F(JobRunnerTest, KillsAHungCaller) {
  const pid_t caller = ::fork();
  if (caller == 0) {
    const JobRunner runner(make_shell_job("true"), kLong, Milliseconds(1));
    ::alarm(60);
    ::pause();
    ::_exit(0);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(caller, &status, 0), caller);
  EXPECT_EQ(WTERMSIG(status), SIGKILL);
}

TEST_F(JobRunnerTest, DiskProbeTimesOutOnAHungRead) {
  Host* const host = &system_host();
  EXPECT_TRUE(host->disk_responds("/dev/zero", kLong));
  EXPECT_FALSE(host->disk_responds("/dev/null", kLong));
  EXPECT_FALSE(host->disk_responds(make_fifo(), Milliseconds(50)));
}

TEST(RecurringJobTest, HungSyncJobDoesNotBlockFencing) {
  RecurringJob sync([](const char* /*name*/) { return ::pause(); }, seconds(2), kLong);
  FenceRunner fences("test node2 =");
  sync.request();
  EXPECT_FALSE(sync.update(Clock::now()));
  ASSERT_TRUE(fences.request(2, "node2", {}, Clock::now()));
  ASSERT_TRUE(is_readable_in_a_minute(fences.descriptor()));
  FenceRunner::Result result{};
  ASSERT_TRUE(fences.next_result(result));
  EXPECT_TRUE(result.success);
  EXPECT_FALSE(sync.update(Clock::now())) << "the sync job is still running";
}

TEST(RecurringJobTest, RunsOncePerRequestAndKeepsTheInterval) {
  RecurringJob sync([](const char* /*name*/) { return 1; }, seconds(2), kLong);
  auto now = Clock::now();
  EXPECT_FALSE(sync.update(now));
  for (int i = 0; i < 2; ++i) {
    sync.request();
    EXPECT_FALSE(sync.update(now));
    ASSERT_TRUE(is_readable_in_a_minute(sync.descriptor()));
    EXPECT_TRUE(sync.update(now));
    EXPECT_FALSE(sync.update(now));
    sync.request();
    EXPECT_FALSE(sync.update(now + Milliseconds(1999))) << "the interval has not passed yet";
    now += Milliseconds(2000);
  }
}

Names found_names(const std::vector<SuperblockReader::Found>& found) {
  Names names;
  for (const auto& one : found) names.insert(one.name);
  return names;
}

/// Waits until at least one superblock has been read.
std::vector<SuperblockReader::Found> wait_for_superblocks(SuperblockReader& volumes, Clock::time_point now) {
  while (is_readable_in_a_minute(volumes.descriptor()))
    if (auto found = volumes.update(now); !found.empty()) return found;
  return {};
}

TEST(SuperblockReaderTest, HungOrMissingDeviceDoesNotBlockOthers) {
  const std::string uuid(32, 'A');
  SuperblockReader volumes({"/dev/hangs", "/dev/missing", "/dev/good", uuid},
                           [](const std::string& device) -> std::optional<Volume> {
                             while (device == "/dev/hangs") ::pause();
                             if (device == "/dev/missing") return std::nullopt;
                             return Volume{.uuid = std::string(32, 'B'), .cluster = "sixteencharsname"};
                           });
  const auto now = Clock::now();
  EXPECT_EQ(found_names(volumes.update(now)), Names{uuid});
  const auto found = wait_for_superblocks(volumes, now);
  ASSERT_EQ(found_names(found), Names{"/dev/good"});
  EXPECT_EQ(found[0].volume.uuid, std::string(32, 'B'));
  EXPECT_EQ(found[0].volume.cluster, "sixteencharsname");
  EXPECT_FALSE(found[0].volume.local);
  EXPECT_THAT(volumes.update(now), IsEmpty()) << "each volume is reported once";
  EXPECT_TRUE(volumes.has_unread_devices());
}

TEST(SuperblockReaderTest, RetryReadsTheDeviceAgainAfterADelay) {
  SuperblockReader volumes({"/dev/good"},
                           [](const std::string&) { return Volume{.uuid = "A", .cluster = ""}; });
  auto now = Clock::now();
  volumes.update(now);
  ASSERT_EQ(found_names(wait_for_superblocks(volumes, now)), Names{"/dev/good"});
  EXPECT_FALSE(volumes.has_unread_devices());
  volumes.retry("/dev/good", now);
  EXPECT_TRUE(volumes.has_unread_devices());
  EXPECT_THAT(volumes.update(now), IsEmpty()) << "the retry is delayed";
  now += std::chrono::seconds(3);
  volumes.update(now);
  EXPECT_EQ(found_names(wait_for_superblocks(volumes, now)), Names{"/dev/good"});
}

}  // namespace
}  // namespace o2member
