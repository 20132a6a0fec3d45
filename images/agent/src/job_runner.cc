// SPDX-License-Identifier: GPL-2.0-or-later
#include "job_runner.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace o2member {

namespace {

constexpr const char* kOomScoreAdjPath = "/proc/self/oom_score_adj";
constexpr Milliseconds kRestartInterval{1000};
constexpr int kMaxUnkillableJobs = 8;  // per node; further jobs for that node fail immediately

/// Closes the file descriptors inherited from `o2member watch`, except stdin, stdout, stderr and `kept_fd`.
/// The daemon's corosync connections and locks must be released when the daemon exits.
void close_fds_except(int kept_fd) {
  if (kept_fd > 3) ::close_range(3, static_cast<unsigned>(kept_fd) - 1, 0);
  ::close_range(static_cast<unsigned>(kept_fd) + 1, ~0U, 0);
}

}  // namespace

bool set_oom_score(const std::string& score) {
  return system_host().write(kOomScoreAdjPath, score) == 0;
}

// The process that forks, times and reaps the jobs. It exits when the watch closes the socket.
class JobRunner::Supervisor {
 public:
  Supervisor(const JobRunner& runner, int socket, pid_t parent)
      : runner_(runner), socket_(socket), parent_(parent) {}

  [[noreturn]] void run() {
    ::prctl(PR_SET_NAME, "o2member-helper");
    // Leave the watch's process group, so that only the watch handles signals sent to that group.
    ::setsid();
    close_fds_except(socket_);
    sigset_t none;
    sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::signal(SIGPIPE, SIG_DFL);
    set_oom_score("-1000");
    for (;;) {
      pollfd ready{socket_, POLLIN, 0};
      // Running jobs are polled every 20 ms, which is enough for jobs that take seconds.
      const int idle = runner_.caller_timeout_.count() > 0 ? 1000 : -1;
      const int tick = running_.empty() ? idle : 20;
      if (::poll(&ready, 1, tick) == 0) check_caller_alive(Milliseconds(tick));
      Request request{};
      const ssize_t size = ::recv(socket_, &request, sizeof request, MSG_DONTWAIT);
      if (size == 0) shut_down();
      if (size == static_cast<ssize_t>(sizeof request)) start_job(request);
      reap();
    }
  }

 private:
  struct RunningJob {
    Result result;
    Clock::time_point deadline;
    bool result_sent = false;  ///< the job was killed, and this entry remains only until it is reaped
  };

  // Kills the daemon that owns the JobRunner if it has submitted no job for caller_timeout_. The idle time is
  // the sum of the poll timeouts, not clock time, so that a pause of the whole machine is not mistaken for a
  // hang of the daemon.
  void check_caller_alive(Milliseconds tick) {
    if (std::ranges::all_of(running_, [](const auto& it) { return it.second.result_sent; }))
      caller_idle_ += tick;
    if (runner_.caller_timeout_.count() == 0 || caller_idle_ < runner_.caller_timeout_ ||
        ::getppid() != parent_)
      return;
    log_nonblocking(
        "o2member: killing `o2member watch` because it hangs; restart it, or this node will be fenced\n");
    ::kill(parent_, SIGKILL);
    shut_down();
  }

  void start_job(const Request& request) {
    caller_idle_ = {};
    // A job that is blocked on a hung disk survives SIGKILL. The number of such jobs is limited, so that a
    // disk that hangs for days does not fill the machine with blocked processes.
    if (std::ranges::count_if(running_, [&](const auto& it) {
          return it.second.result_sent && it.second.result.node == request.node;
        }) >= kMaxUnkillableJobs) {
      send_result({request.node, request.request_id, false});
      return;
    }
    const pid_t parent_pid = ::getpid();
    const pid_t pid = ::fork();
    if (pid == 0) {
      // Each job gets its own process group, so that its children are killed with it.
      ::setpgid(0, 0);
      ::close(socket_);
      set_oom_score(runner_.job_oom_score_);
      // The job is killed if the supervisor dies, because the restarted supervisor runs the job again.
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      if (::getppid() != parent_pid) ::_exit(1);
      ::_exit(run_job(request.name));
    }
    if (pid < 0) {
      send_result({request.node, request.request_id, false});
    } else {
      ::setpgid(pid, pid);
      running_[pid] = {.result = {request.node, request.request_id, false},
                       .deadline = Clock::now() + runner_.job_timeout_};
    }
  }

  /// noexcept keeps an exception from unwinding into the stack frames inherited from the watch.
  int run_job(const char* name) const noexcept { return runner_.job_(name); }

  void reap() {
    for (auto it = running_.begin(); it != running_.end();) {
      int status = 0;
      RunningJob& running = it->second;
      const bool exited = ::waitpid(it->first, &status, WNOHANG) == it->first;
      const bool timed_out = !exited && Clock::now() >= running.deadline;
      if (timed_out) ::kill(-it->first, SIGKILL);
      // Report a timeout without waiting for the exit: a process blocked on a hung disk exits only when the
      // disk recovers.
      if ((exited || timed_out) && !running.result_sent) {
        running.result.success = exited && WIFEXITED(status) && WEXITSTATUS(status) == 0;
        running.result_sent = true;
        send_result(running.result);
      }
      it = exited ? running_.erase(it) : std::next(it);
    }
  }

  void send_result(const Result& result) const {
    if (::send(socket_, &result, sizeof result, MSG_NOSIGNAL) < 0) shut_down();
  }

  [[noreturn]] void shut_down() const {
    for (const auto& [pid, running] : running_) ::kill(-pid, SIGKILL);
    ::_exit(0);
  }

  const JobRunner& runner_;
  const int socket_;
  const pid_t parent_;
  Milliseconds caller_idle_{};
  std::map<pid_t, RunningJob> running_;
};

JobRunner::JobRunner(Job job, Milliseconds timeout, Milliseconds caller_timeout)
    : job_(std::move(job)),
      job_timeout_(timeout),
      caller_timeout_(caller_timeout),
      job_oom_score_(system_host().read_trimmed(kOomScoreAdjPath)) {
  if (!start_supervisor())
    fail("cannot start the helper process that runs background jobs: " + errno_text(errno));
}

JobRunner::~JobRunner() {
  if (socket_ >= 0) ::close(socket_);
  if (supervisor_pid_ > 0) ::waitpid(supervisor_pid_, nullptr, 0);
}

bool JobRunner::start_supervisor() {
  int sockets[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0) return false;
  const pid_t parent_pid = ::getpid();
  supervisor_pid_ = ::fork();
  if (supervisor_pid_ == 0) {
    ::close(sockets[0]);
    Supervisor(*this, sockets[1], parent_pid).run();
  }
  const int error = errno;
  ::close(sockets[1]);
  socket_ = sockets[0];
  if (supervisor_pid_ > 0) return true;
  ::close(socket_);
  socket_ = -1;
  errno = error;
  return false;
}

void JobRunner::restart_supervisor() {
  if (socket_ >= 0) {
    ::close(socket_);
    socket_ = -1;
    ::waitpid(supervisor_pid_, nullptr, 0);
    supervisor_pid_ = -1;
    log_nonblocking("o2member: the helper process that runs background jobs has died; restarting it\n");
  }
  if (Clock::now() < next_restart_at_) return;
  next_restart_at_ = Clock::now() + kRestartInterval;
  if (!start_supervisor()) return;
  for (size_t node = 0; node < requests_.size(); ++node)
    if (outstanding_requests_.test(node)) send(requests_[node]);
}

bool JobRunner::send(const Request& request) {
  return ::send(socket_, &request, sizeof request, MSG_DONTWAIT | MSG_NOSIGNAL) ==
         static_cast<ssize_t>(sizeof request);
}

bool JobRunner::submit(uint32_t node, uint32_t request_id, const char* name) {
  Request request{node, request_id, {}};
  if (node >= requests_.size() || std::strlen(name) >= sizeof request.name) return false;
  std::strcpy(request.name, name);
  // If the supervisor has died, restart_supervisor() sends the request later.
  if (socket_ >= 0 && !send(request) && (errno == EAGAIN || errno == ENOBUFS || errno == ENOMEM))
    return false;
  requests_[node] = request;
  outstanding_requests_.set(node);
  return true;
}

bool JobRunner::next_result(Result& result) {
  if (socket_ < 0) restart_supervisor();
  const ssize_t size = socket_ < 0 ? -1 : ::recv(socket_, &result, sizeof result, MSG_DONTWAIT);
  if (size == static_cast<ssize_t>(sizeof result)) {
    if (result.node < requests_.size() && requests_[result.node].request_id == result.request_id)
      outstanding_requests_.reset(result.node);
    return true;
  }
  if (size == 0 || (socket_ >= 0 && errno == ECONNRESET)) restart_supervisor();
  return false;
}

bool RecurringJob::update(Clock::time_point now) {
  bool exited = false;
  for (JobRunner::Result result{}; runner_.next_result(result);) exited = true;
  running_ = running_ && !exited;
  if (requested_ && !running_ && now >= next_run_at_ && runner_.submit(0, 1, "")) {
    next_run_at_ = now + min_interval_;
    running_ = true;
    requested_ = false;
  }
  return exited;
}

JobRunner::Job make_shell_job(const std::string& command) {
  return [line = command + " \"$0\""](const char* name) {
    ::execl("/bin/sh", "sh", "-c", line.c_str(), name, nullptr);
    return 127;
  };
}

}  // namespace o2member
