// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/supervisor.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <vector>

#include "base/clock.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/process/signals.h"

namespace o2lab {
namespace supervisor_test {

// The supervisor adopts and reaps all children of its caller, so each test runs it in a separate process,
// which reports pids through a pipe.
class Supervised {
 public:
  explicit Supervised(const std::function<int(int out)>& body) {
    int ends[2];
    EXPECT_EQ(::pipe2(ends, O_CLOEXEC), 0);
    in_ = UniqueFd(ends[0]);
    const UniqueFd out(ends[1]);
    pid_ = ::fork();
    if (pid_ == 0) ::_exit(run_under_supervisor([&] { return body(out.get()); }));
  }
  ~Supervised() {
    if (pid_ > 0) ::kill(pid_, SIGKILL);
  }

  pid_t pid() const { return pid_; }
  pid_t read_report() const {
    pid_t pid = 0;
    pollfd p{in_.get(), POLLIN, 0};
    EXPECT_EQ(::poll(&p, 1, 20000), 1) << "no report from the supervised process";
    EXPECT_EQ(::read(in_.get(), &pid, sizeof pid), static_cast<ssize_t>(sizeof pid));
    return pid;
  }
  int wait() {
    int status = 0;
    EXPECT_EQ(::waitpid(pid_, &status, 0), pid_);
    pid_ = -1;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
  }

 private:
  UniqueFd in_;
  pid_t pid_ = -1;
};

void report_pid(int out, pid_t pid) {
  [[maybe_unused]] const ssize_t n = ::write(out, &pid, sizeof pid);
}

[[noreturn]] void sleep_for_ever() {
  for (;;) ::pause();
}

// Starts a daemon (double fork, own session) and reports its pid.
void spawn_daemon(int out) {
  const pid_t middle = ::fork();
  if (middle == 0) {
    ::setsid();
    const pid_t daemon = ::fork();
    if (daemon == 0) {
      ::signal(SIGTERM, SIG_IGN);
      sleep_for_ever();
    }
    report_pid(out, daemon);  // the daemon could be killed before it reports its own pid
    ::_exit(0);
  }
  ::waitpid(middle, nullptr, 0);
}

// Whether the process has exited and been reaped within 5 s.
bool gone_soon(pid_t pid) {
  const Deadline deadline = Deadline::in(5s);
  while (process_start_ticks(pid) != 0) {
    if (deadline.passed()) return false;
    ::poll(nullptr, 0, 5);
  }
  return true;
}

TEST(Supervisor, ReturnsTheChildsExitCode) {
  EXPECT_EQ(Supervised([](int) { return 7; }).wait(), 7);
  EXPECT_EQ(Supervised([](int) -> int { throw std::runtime_error("told to"); }).wait(), 3);
}

TEST(Supervisor, ExitCodeReportsTheSignalThatKilledTheChild) {
  EXPECT_EQ(Supervised([](int) -> int {
              ::raise(SIGKILL);
              return 0;
            }).wait(),
            128 + SIGKILL);
}

TEST(Supervisor, DaemonsEndWithAChildThatReturns) {
  Supervised lab([](int out) {
    spawn_daemon(out);
    spawn_daemon(out);
    return 0;
  });
  const std::vector<pid_t> daemons{lab.read_report(), lab.read_report()};
  EXPECT_EQ(lab.wait(), 0);
  for (const pid_t pid : daemons) EXPECT_TRUE(gone_soon(pid));
}

TEST(Supervisor, DaemonsAndTheirChildrenEndWithAChildThatIsKilled) {
  Supervised lab([](int out) {
    spawn_daemon(out);
    if (::fork() == 0) {  // a child with a child, both alive
      spawn_daemon(out);
      sleep_for_ever();
    }
    report_pid(out, ::getpid());
    sleep_for_ever();
    return 0;
  });
  std::vector<pid_t> all;
  for (int i = 0; i < 3; ++i) all.push_back(lab.read_report());
  for (const pid_t pid : all) EXPECT_NE(process_start_ticks(pid), 0U);
  // Kill only the body: it is in this session, while the daemons have their own.
  for (const pid_t pid : all)
    if (::getsid(pid) == ::getsid(0)) ::kill(pid, SIGKILL);
  EXPECT_EQ(lab.wait(), 128 + SIGKILL);
  for (const pid_t pid : all) EXPECT_TRUE(gone_soon(pid)) << pid;
}

TEST(Supervisor, OuterSupervisorRemovesThePathsOfNestedOnes) {
  const fs::path dir = make_runtime_dir();
  write_file(dir / "file", "");
  Supervised lab([&](int out) {
    const pid_t below = ::fork();
    if (below == 0)
      ::_exit(run_under_supervisor([&]() -> int {
        remove_at_exit(dir, {});
        report_pid(out, ::getpid());
        sleep_for_ever();
      }));
    report_pid(out, below);
    report_pid(out, ::getpid());
    sleep_for_ever();
    return 0;
  });
  std::vector<pid_t> all;
  for (int i = 0; i < 3; ++i) all.push_back(lab.read_report());
  EXPECT_TRUE(fs::exists(dir));
  // This kills both bodies and the inner supervisor, so only the outer supervisor can clean up.
  for (const pid_t pid : all) ::kill(pid, SIGKILL);
  EXPECT_EQ(lab.wait(), 128 + SIGKILL);
  EXPECT_FALSE(fs::exists(dir));
  for (const pid_t pid : all) EXPECT_TRUE(gone_soon(pid)) << pid;
}

TEST(Supervisor, ForwardsSignals) {
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    Supervised lab([](int out) {
      const StopSignalHandler signals;
      report_pid(out, ::getpid());
      pollfd p{signals.stop().get(), POLLIN, 0};
      while (!signals.stop().raised()) ::poll(&p, 1, 20000);
      return signals.first_signal_received();
    });
    lab.read_report();
    ::kill(lab.pid(), number);
    EXPECT_EQ(lab.wait(), number);
  }
}

TEST(Supervisor, ChildIsSignalledWhenTheSupervisorDies) {
  Supervised lab([](int out) {
    const StopSignalHandler signals;
    report_pid(out, ::getpid());
    pollfd p{signals.stop().get(), POLLIN, 0};
    while (!signals.stop().raised()) ::poll(&p, 1, 20000);
    report_pid(out, signals.first_signal_received());
    return 0;
  });
  const pid_t child = lab.read_report();
  const unsigned long long started = process_start_ticks(child);
  ::kill(lab.pid(), SIGKILL);
  EXPECT_EQ(lab.read_report(), SIGTERM);
  // The orphan may stay a zombie, because the first process of a container need not reap it.
  for (const Deadline deadline = Deadline::in(5s); process_is_running(child, started) && !deadline.passed();)
    ::poll(nullptr, 0, 5);
  EXPECT_FALSE(process_is_running(child, started));
}

TEST(Supervisor, RemovesTheRegisteredPaths) {
  const fs::path folder = make_runtime_dir();
  const fs::path file = folder.native() + ".record";
  write_file(folder / "socket", "x");
  write_file(file, "x");
  const fs::path published = folder.native() + ".json";
  write_file(published, "x");
  Supervised lab([&](int) -> int {
    remove_at_exit(folder, file);
    remove_published_at_exit(published);
    ::raise(SIGKILL);
    return 0;
  });
  lab.wait();
  EXPECT_FALSE(fs::exists(folder));
  EXPECT_FALSE(fs::exists(file));
  EXPECT_FALSE(fs::exists(published));
}

TEST(Supervisor, PidIsKnownOnlyInTheChild) {
  Supervised lab([](int out) {
    report_pid(out, supervisor_pid());
    return 0;
  });
  EXPECT_EQ(lab.read_report(), lab.pid());
  lab.wait();
  EXPECT_EQ(supervisor_pid(), 0);
}

}  // namespace supervisor_test
}  // namespace o2lab
