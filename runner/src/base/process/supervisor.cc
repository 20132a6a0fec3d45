// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/supervisor.h"

#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>
#include <sstream>
#include <system_error>
#include <vector>

#include "base/clock.h"
#include "base/error.h"

namespace o2lab {

namespace {

// The paths that the supervisor removes after its child has exited. They are stored in memory that both
// processes share, because the child may die at any moment. A nested supervisor has a slot in the same
// memory. If a nested supervisor is killed together with its child, the outer supervisor removes their paths.
struct CleanupPaths {
  std::array<char, 1024> folder;
  std::array<char, 1024> file;
  std::array<char, 1024> published;
};
constexpr size_t kMaxSupervisors = 512;  // each worker of a run has one
struct SupervisorSharedMemory {
  std::array<CleanupPaths, kMaxSupervisors> cleanup_paths;
  std::array<std::atomic<bool>, kMaxSupervisors> taken;
};
static_assert(std::atomic<bool>::is_always_lock_free);

SupervisorSharedMemory* shared_with_supervisor = nullptr;
CleanupPaths* own_cleanup_paths = nullptr;
pid_t own_supervisor_pid = 0;

void store_path(std::array<char, 1024>& to, const fs::path& path) {
  const bool fits = path.native().size() < to.size();
  std::snprintf(to.data(), to.size(), "%s", fits ? path.c_str() : "");
}

struct SupervisedChild {
  pid_t pid = -1;
  std::optional<int> result;
};

// Reaps all children that have exited. Returns false if this process has no children left.
bool reap_exited_children(SupervisedChild& child) {
  for (;;) {
    int status = 0;
    const pid_t pid = ::waitpid(-1, &status, WNOHANG);
    if (pid == 0) return true;
    if (pid < 0) return errno == EINTR;
    if (pid == child.pid) child.result = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  }
}

pid_t parent_of(const std::string& pid) {
  const std::string stat = read_file_or_empty("/proc/" + pid + "/stat");
  const size_t after_name = stat.rfind(')');
  if (after_name == std::string::npos) return 0;
  std::istringstream fields(stat.substr(after_name + 1));
  char state = 0;
  pid_t parent = 0;
  fields >> state >> parent;
  return parent;
}

std::vector<pid_t> own_children() {
  std::vector<pid_t> children;
  const pid_t self = ::getpid();
  std::error_code error;
  for (fs::directory_iterator at("/proc", error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (name.find_first_not_of("0123456789") == std::string::npos && parent_of(name) == self)
      children.push_back(static_cast<pid_t>(std::stol(name)));
  }
  return children;
}

// Kills all descendants, one generation per iteration. Only direct children are signalled, because no other
// process can reap them and so their pids cannot have been reused. When a child dies, its children become
// children of this process (the subreaper).
void kill_descendants(SupervisedChild& child, int signals) {
  const Deadline deadline = Deadline::in(10s);
  while (reap_exited_children(child)) {
    if (deadline.passed()) {
      fmt::print(stderr, "o2lab: {} processes of this run survived SIGKILL (stuck in the kernel)\n",
                 own_children().size());
      return;
    }
    for (const pid_t pid : own_children()) ::kill(pid, SIGKILL);
    pollfd ended{signals, POLLIN, 0};
    ::poll(&ended, 1, 50);
    signalfd_siginfo info{};
    while (::read(signals, &info, sizeof info) == sizeof info) {
    }
  }
}

void forward_signals_until_exit(SupervisedChild& child, int signals) {
  while (!child.result) {
    pollfd wake{signals, POLLIN, 0};
    ::poll(&wake, 1, -1);
    signalfd_siginfo info{};
    while (::read(signals, &info, sizeof info) == sizeof info) {
      // The terminal sends Ctrl-C to the whole process group, so that signal is not forwarded a second time.
      const auto number = static_cast<int>(info.ssi_signo);
      if (number == SIGQUIT)
        ::kill(child.pid, SIGKILL);
      else if (number != SIGCHLD && info.ssi_code != SI_KERNEL)
        ::kill(child.pid, number);
    }
    reap_exited_children(child);
  }
}

[[noreturn]] void run_child(const std::function<int()>& body, pid_t parent, SupervisorSharedMemory* shared,
                            size_t slot, const sigset_t& mask) {
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() != parent) ::_exit(128 + SIGTERM);  // the parent died before prctl()
  ::sigprocmask(SIG_SETMASK, &mask, nullptr);
  shared_with_supervisor = shared;
  own_cleanup_paths = &shared->cleanup_paths[slot];
  own_supervisor_pid = parent;
  int result = 3;
  try {
    result = body();
  } catch (const std::exception& e) {
    fmt::print(stderr, "o2lab: {}\n", e.what());
  }
  std::fflush(nullptr);
  // Exit without running static destructors, because libvirt's threads may still be running.
  ::_exit(result);
}

void remove_paths(CleanupPaths& cleanup_paths) {
  std::error_code ignored;
  if (cleanup_paths.folder[0] != '\0') fs::remove_all(cleanup_paths.folder.data(), ignored);
  if (cleanup_paths.file[0] != '\0') fs::remove(cleanup_paths.file.data(), ignored);
  if (cleanup_paths.published[0] != '\0') fs::remove(cleanup_paths.published.data(), ignored);
  cleanup_paths.folder[0] = cleanup_paths.file[0] = cleanup_paths.published[0] = '\0';
}

size_t claim_cleanup_slot(SupervisorSharedMemory& shared) {
  for (size_t slot = 0; slot < shared.taken.size(); ++slot)
    if (!shared.taken[slot].exchange(true)) return slot;
  fail(ErrorKind::infra, "more than {} nested supervisors", shared.taken.size());
}

}  // namespace

int run_under_supervisor(const std::function<int()>& body) {
  if (::prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) fail_errno("prctl(PR_SET_CHILD_SUBREAPER)");
  SupervisorSharedMemory* shared = shared_with_supervisor;
  const bool outermost = shared == nullptr;
  if (outermost) {
    void* page = ::mmap(nullptr, sizeof(SupervisorSharedMemory), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED) fail_errno("mmap");
    shared = static_cast<SupervisorSharedMemory*>(page);
  }
  const size_t slot = claim_cleanup_slot(*shared);
  sigset_t watched;
  sigset_t before;
  sigemptyset(&watched);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGCHLD}) sigaddset(&watched, number);
  ::sigprocmask(SIG_BLOCK, &watched, &before);
  const UniqueFd signals(::signalfd(-1, &watched, SFD_CLOEXEC | SFD_NONBLOCK));
  if (!signals) fail_errno("signalfd");
  std::fflush(nullptr);

  const pid_t parent = ::getpid();
  SupervisedChild child;
  child.pid = ::fork();
  if (child.pid < 0) fail_errno("fork");
  if (child.pid == 0) run_child(body, parent, shared, slot, before);
  forward_signals_until_exit(child, signals.get());
  kill_descendants(child, signals.get());
  if (outermost) {
    for (size_t other = 0; other < kMaxSupervisors; ++other)
      if (shared->taken[other]) remove_paths(shared->cleanup_paths[other]);
    ::munmap(shared, sizeof(SupervisorSharedMemory));
  } else {
    remove_paths(shared->cleanup_paths[slot]);
    shared->taken[slot] = false;
  }
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  return *child.result;
}

void remove_at_exit(const fs::path& folder, const fs::path& file) {
  if (own_cleanup_paths == nullptr) return;
  store_path(own_cleanup_paths->folder, folder);
  store_path(own_cleanup_paths->file, file);
}

void remove_published_at_exit(const fs::path& file) {
  if (own_cleanup_paths != nullptr) store_path(own_cleanup_paths->published, file);
}

pid_t supervisor_pid() {
  return own_supervisor_pid;
}

}  // namespace o2lab
