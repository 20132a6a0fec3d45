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

constexpr const char* kOomScore = "/proc/self/oom_score_adj";
constexpr Milliseconds kStartAgain{1000};
constexpr int kStuck = 8;  // processes for one node that cannot be killed

/// What a fork of a watch at work has taken along: connections to corosync that must end with the watch, and
/// locks.
void close_all_but(int kept) {
  if (kept > 3) ::close_range(3, static_cast<unsigned>(kept) - 1, 0);
  ::close_range(static_cast<unsigned>(kept) + 1, ~0U, 0);
}

}  // namespace

bool set_oom_score(const std::string& score) {
  return system_host().write(kOomScore, score) == 0;
}

// The process that looks after the work. It ends with the watch: its socket is closed then.
class Helper::Process {
 public:
  Process(const Helper& helper, int socket, pid_t parent)
      : helper_(helper), socket_(socket), parent_(parent) {}

  [[noreturn]] void run() {
    ::prctl(PR_SET_NAME, "o2member-helper");
    // A signal to the group is the watch's to act on.
    ::setsid();
    close_all_but(socket_);
    sigset_t none;
    sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::signal(SIGPIPE, SIG_DFL);
    set_oom_score("-1000");
    for (;;) {
      pollfd ready{socket_, POLLIN, 0};
      // Children are looked after at this rate; what they do takes seconds.
      const int idle = helper_.silence_.count() > 0 ? 1000 : -1;
      const int tick = running_.empty() ? idle : 20;
      if (::poll(&ready, 1, tick) == 0) count_silence(Milliseconds(tick));
      Request request{};
      const ssize_t size = ::recv(socket_, &request, sizeof request, MSG_DONTWAIT);
      if (size == 0) end();
      if (size == static_cast<ssize_t>(sizeof request)) begin(request);
      reap();
    }
  }

 private:
  struct Running {
    Result result;
    Clock::time_point end;
    bool answered = false;  ///< killed, and kept only to be reaped
  };

  // In ticks and not by the clock: while the whole machine is paused the watch does not hang.
  void count_silence(Milliseconds tick) {
    if (std::ranges::all_of(running_, [](const auto& it) { return it.second.answered; })) silent_ += tick;
    if (helper_.silence_.count() == 0 || silent_ < helper_.silence_ || ::getppid() != parent_) return;
    tell("o2member: the watch hangs and is killed: start it again, or this node is fenced\n");
    ::kill(parent_, SIGKILL);
    end();
  }

  void begin(const Request& request) {
    silent_ = {};
    // A disk that hangs for days must not fill the machine with what waits for it.
    if (std::ranges::count_if(running_, [&](const auto& it) {
          return it.second.answered && it.second.result.node == request.node;
        }) >= kStuck) {
      answer({request.node, request.ticket, false});
      return;
    }
    const pid_t own = ::getpid();
    const pid_t pid = ::fork();
    if (pid == 0) {
      // A group of its own, so that what it has started ends with it.
      ::setpgid(0, 0);
      ::close(socket_);
      set_oom_score(helper_.oom_score_);
      // Whoever comes after this process does it again.
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      if (::getppid() != own) ::_exit(1);
      ::_exit(do_work(request.name));
    }
    if (pid < 0) {
      answer({request.node, request.ticket, false});
    } else {
      ::setpgid(pid, pid);
      running_[pid] = {.result = {request.node, request.ticket, false}, .end = Clock::now() + helper_.limit_};
    }
  }

  /// Nothing that is thrown may get into what this process has been forked from.
  int do_work(const char* name) const noexcept { return helper_.work_(name); }

  void reap() {
    for (auto it = running_.begin(); it != running_.end();) {
      int status = 0;
      Running& running = it->second;
      const bool ended = ::waitpid(it->first, &status, WNOHANG) == it->first;
      const bool late = !ended && Clock::now() >= running.end;
      if (late) ::kill(-it->first, SIGKILL);
      // Killed is not gone: what waits for a disk that hangs goes when the disk comes back.
      if ((ended || late) && !running.answered) {
        running.result.success = ended && WIFEXITED(status) && WEXITSTATUS(status) == 0;
        running.answered = true;
        answer(running.result);
      }
      it = ended ? running_.erase(it) : std::next(it);
    }
  }

  void answer(const Result& result) const {
    if (::send(socket_, &result, sizeof result, MSG_NOSIGNAL) < 0) end();
  }

  [[noreturn]] void end() const {
    for (const auto& [pid, running] : running_) ::kill(-pid, SIGKILL);
    ::_exit(0);
  }

  const Helper& helper_;
  const int socket_;
  const pid_t parent_;
  Milliseconds silent_{};
  std::map<pid_t, Running> running_;
};

Helper::Helper(Work work, Milliseconds limit, Milliseconds silence)
    : work_(std::move(work)), limit_(limit), silence_(silence), oom_score_(system_host().text_of(kOomScore)) {
  if (!start()) fail("no helper process can be started: " + errno_text(errno));
}

Helper::~Helper() {
  if (socket_ >= 0) ::close(socket_);
  if (pid_ > 0) ::waitpid(pid_, nullptr, 0);
}

bool Helper::start() {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return false;
  const pid_t own = ::getpid();
  pid_ = ::fork();
  if (pid_ == 0) {
    ::close(ends[0]);
    Process(*this, ends[1], own).run();
  }
  const int error = errno;
  ::close(ends[1]);
  socket_ = ends[0];
  if (pid_ > 0) return true;
  ::close(socket_);
  socket_ = -1;
  errno = error;
  return false;
}

void Helper::start_again() {
  if (socket_ >= 0) {
    ::close(socket_);
    socket_ = -1;
    ::waitpid(pid_, nullptr, 0);
    pid_ = -1;
    tell("o2member: the helper process is gone, and is started again\n");
  }
  if (Clock::now() < again_at_) return;
  again_at_ = Clock::now() + kStartAgain;
  if (!start()) return;
  for (size_t node = 0; node < asked_.size(); ++node)
    if (open_.test(node)) send(asked_[node]);
}

bool Helper::send(const Request& request) {
  return ::send(socket_, &request, sizeof request, MSG_DONTWAIT | MSG_NOSIGNAL) ==
         static_cast<ssize_t>(sizeof request);
}

bool Helper::ask(uint32_t node, uint32_t ticket, const char* name) {
  Request request{node, ticket, {}};
  if (node >= asked_.size() || std::strlen(name) >= sizeof request.name) return false;
  std::strcpy(request.name, name);
  // Where the process is gone it is asked when there is one again.
  if (socket_ >= 0 && !send(request) && (errno == EAGAIN || errno == ENOBUFS || errno == ENOMEM))
    return false;
  asked_[node] = request;
  open_.set(node);
  return true;
}

bool Helper::next(Result& result) {
  if (socket_ < 0) start_again();
  const ssize_t size = socket_ < 0 ? -1 : ::recv(socket_, &result, sizeof result, MSG_DONTWAIT);
  if (size == static_cast<ssize_t>(sizeof result)) {
    if (result.node < asked_.size() && asked_[result.node].ticket == result.ticket) open_.reset(result.node);
    return true;
  }
  if (size == 0 || (socket_ >= 0 && errno == ECONNRESET)) start_again();
  return false;
}

bool Rounds::look(Clock::time_point now) {
  bool ended = false;
  for (Helper::Result result{}; helper_.next(result);) ended = true;
  running_ = running_ && !ended;
  if (wanted_ && !running_ && now >= again_at_ && helper_.ask(0, 1, "")) {
    again_at_ = now + pause_;
    running_ = true;
    wanted_ = false;
  }
  return ended;
}

Helper::Work shell_command(const std::string& command) {
  return [line = command + " \"$0\""](const char* name) {
    ::execl("/bin/sh", "sh", "-c", line.c_str(), name, nullptr);
    return 127;
  };
}

}  // namespace o2member
