// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/process.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/wait.h"

namespace o2lab {
namespace process_test {

TEST(ProcessRuns, RunningProcessMatchesOnlyItsOwnStartTime) {
  const unsigned long long start = process_start_ticks(::getpid());
  EXPECT_NE(start, 0U);
  EXPECT_TRUE(process_is_running(::getpid(), start));
  EXPECT_FALSE(process_is_running(::getpid(), start + 1));
}

TEST(ProcessRuns, ZombieIsNotRunning) {
  const pid_t pid = ::fork();
  if (pid == 0) ::_exit(0);
  WaitHub().wait("the child to end", Deadline::in(5s), [&] {
    return PredicateResult{!process_is_running(pid, process_start_ticks(pid)), "it runs"};
  });
  EXPECT_NE(process_start_ticks(pid), 0U);  // still there as a zombie
  ::waitpid(pid, nullptr, 0);
  EXPECT_EQ(process_start_ticks(pid), 0U);
  EXPECT_FALSE(process_is_running(pid, 0));
}

/// prlimit finds fsck.ocfs2 through PATH, and the PATH of an ordinary Debian user lacks /usr/sbin.
TEST(RunProgram, ChildrenGetTheSbinDirectoriesInPath) {
  const std::string before = std::getenv("PATH");
  ::setenv("PATH", "/usr/local/bin:/usr/bin:/bin", 1);
  const ProgramResult out = run_program({"prlimit", "--core=0", "printenv", "PATH"}, Deadline::in(10s));
  ::setenv("PATH", before.c_str(), 1);
  EXPECT_EQ(out.out, "/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin\n");
}

}  // namespace process_test
}  // namespace o2lab
