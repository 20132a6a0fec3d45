// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/process.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "base/error.h"
#include "base/process/private_variable.h"
#include "base/text/strings.h"

extern char** environ;

namespace o2lab {

std::string ExitStatus::text() const {
  if (signal != 0) return fmt::format("signal {} ({})", signal, strsignal(signal));
  return fmt::format("exit {}", code);
}

namespace {

ExitStatus decode_wait_status(int status) {
  if (WIFSIGNALED(status)) return {-1, WTERMSIG(status)};
  return {WEXITSTATUS(status), 0};
}

/// $PATH and the sbin directories: fsck, mkfs and modprobe are in /usr/sbin, which a regular Debian user's
/// PATH lacks.
std::string program_search_path() {
  const char* path = std::getenv("PATH");
  return std::string(path != nullptr ? path : "/usr/bin:/bin") + ":/usr/sbin:/sbin";
}

std::vector<std::string> environment_with(std::map<std::string, std::string> extra) {
  extra.emplace("PATH", program_search_path());
  const auto& originals = originals_of_private_variables();
  for (const auto& [name, value] : originals)
    if (value) extra.emplace(name, *value);
  std::vector<std::string> out;
  for (char** e = environ; *e != nullptr; ++e) {
    const std::string_view entry(*e);
    const std::string name(entry.substr(0, entry.find('=')));
    if (!extra.contains(name) && !originals.contains(name)) out.emplace_back(entry);
  }
  for (const auto& [name, value] : extra) out.push_back(fmt::format("{}={}", name, value));
  return out;
}

std::vector<char*> to_c_string_array(std::vector<std::string>& strings) {
  std::vector<char*> out;
  for (std::string& s : strings) out.push_back(s.data());
  out.push_back(nullptr);
  return out;
}

/// Arguments for posix_spawn(3). Unlike fork(2) it does not copy the address space, which matters here: the
/// runner uses much memory and starts several programs per case.
class PosixSpawnSetup {
 public:
  PosixSpawnSetup() {
    ::posix_spawn_file_actions_init(&files_);
    ::posix_spawnattr_init(&attributes_);
    sigset_t none;
    sigemptyset(&none);
    ::posix_spawnattr_setsigmask(&attributes_, &none);
    ::posix_spawnattr_setflags(&attributes_, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
  }
  PosixSpawnSetup(const PosixSpawnSetup&) = delete;
  PosixSpawnSetup& operator=(const PosixSpawnSetup&) = delete;
  ~PosixSpawnSetup() {
    ::posix_spawn_file_actions_destroy(&files_);
    ::posix_spawnattr_destroy(&attributes_);
  }

  void input_from(int fd) {
    check(fd < 0 ? ::posix_spawn_file_actions_addopen(&files_, 0, "/dev/null", O_RDONLY, 0)
                 : ::posix_spawn_file_actions_adddup2(&files_, fd, 0));
  }
  void output_to(int fd) {
    for (const int stream : {1, 2}) check(::posix_spawn_file_actions_adddup2(&files_, fd, stream));
  }
  pid_t start(const char* path, char* const* argv, char* const* env) {
    pid_t pid = -1;
    check(::posix_spawn(&pid, path, &files_, &attributes_, argv, env), path);
    return pid;
  }

 private:
  static void check(int error, const char* program = "a program") {
    if (error == 0) return;
    errno = error;
    fail_errno(fmt::format("start {}", program));
  }

  posix_spawn_file_actions_t files_;
  posix_spawnattr_t attributes_;
};

}  // namespace

Process Process::start(const Options& options) {
  if (options.argv.empty()) fail(ErrorKind::infra, "no program to start");
  const fs::path program =
      contains(options.argv[0], "/") ? fs::path(options.argv[0]) : find_program(options.argv[0]);
  if (program.empty() || ::access(program.c_str(), X_OK) != 0)
    fail(ErrorKind::environment, "{}: program not found: run `make deps`", options.argv[0]);
  UniqueFd out;
  if (!options.out.empty()) {
    out = UniqueFd(::open(options.out.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
    if (!out) fail_errno(fmt::format("open {}", options.out.native()));
  }
  std::vector<std::string> args = options.argv;
  std::vector<std::string> env = environment_with(options.env);
  const std::vector<char*> argv = to_c_string_array(args);
  const std::vector<char*> envp = to_c_string_array(env);
  PosixSpawnSetup plan;
  plan.input_from(options.in);
  if (out) plan.output_to(out.get());
  const pid_t pid = plan.start(program.c_str(), argv.data(), envp.data());
  UniqueFd pidfd(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  Process process(pid, std::move(pidfd));
  if (!process.pidfd_) fail_errno("pidfd_open");
  return process;
}

Process::Process(Process&& other) noexcept
    : pid_(std::exchange(other.pid_, -1)), pidfd_(std::move(other.pidfd_)), status_(other.status_) {}

Process& Process::operator=(Process&& other) noexcept {
  if (this != &other) {
    if (pid_ > 0 && !status_) stop(Duration::zero());
    pid_ = std::exchange(other.pid_, -1);
    pidfd_ = std::move(other.pidfd_);
    status_ = other.status_;
  }
  return *this;
}

Process::~Process() {
  if (pid_ > 0 && !status_) stop(Duration::zero());
}

std::optional<ExitStatus> Process::poll() {
  if (status_) return status_;
  int status = 0;
  if (::waitpid(pid_, &status, WNOHANG) == pid_) status_ = decode_wait_status(status);
  return status_;
}

std::optional<ExitStatus> Process::wait(Deadline deadline) {
  while (!poll()) {
    if (deadline.passed()) return std::nullopt;
    pollfd p{pidfd_.get(), POLLIN, 0};
    ::poll(&p, 1, deadline.poll_ms());
  }
  return status_;
}

ExitStatus Process::stop(Duration grace) {
  if (poll()) return *status_;
  if (grace > Duration::zero()) {
    signal(SIGTERM);
    if (wait(Deadline::in_host_time(grace))) return *status_;
  }
  signal(SIGKILL);
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
  }
  status_ = decode_wait_status(status);
  return *status_;
}

void Process::stop_group(Duration grace) {
  const Deadline deadline = Deadline::in_host_time(grace);
  ::kill(-pid_, SIGTERM);
  wait(deadline);
  constexpr int kPollMs = 20;  // only the leader is our child, so the rest of the group must be polled
  while (::kill(-pid_, 0) == 0 && !deadline.passed()) ::poll(nullptr, 0, kPollMs);
  ::kill(-pid_, SIGKILL);
}

void Process::signal(int number) const {
  if (!status_ && pid_ > 0) ::kill(pid_, number);
}

ProgramResult run_program(const std::vector<std::string>& argv, Deadline deadline) {
  char name[] = "/tmp/o2lab-out-XXXXXX";
  const UniqueFd fd(::mkostemp(name, O_CLOEXEC));
  if (!fd) fail_errno("create a temporary file in /tmp");
  struct Remove {
    const char* path;
    ~Remove() { ::unlink(path); }
  } const remove{name};
  Process process = Process::start({argv, {}, name});
  const std::optional<ExitStatus> status = process.wait(deadline);
  if (!status) {
    ::kill(-process.pid(), SIGKILL);  // the whole process group
    fail(ErrorKind::timeout, "{}: did not end in time", argv[0]);
  }
  return {*status, read_file(name)};
}

fs::path find_program(const std::string& name) {
  for (const std::string& folder : split_at(program_search_path(), ':')) {
    fs::path candidate = fs::path(folder) / name;
    if (::access(candidate.c_str(), X_OK) == 0) return candidate;
  }
  return {};
}

namespace {

/// Fields of /proc/PID/stat from the third on (proc(5)); empty when there is no such process.
std::vector<std::string> proc_stat_fields(pid_t pid) {
  const std::string stat = read_file_or_empty(fmt::format("/proc/{}/stat", pid));
  // The program name (field 2) may hold blanks and parentheses, so fields are counted from the last ')'.
  const size_t after_name = stat.rfind(')');
  if (after_name == std::string::npos) return {};
  return split_words(stat.substr(after_name + 1));
}

}  // namespace

unsigned long long process_start_ticks(pid_t pid) {
  const std::vector<std::string> fields = proc_stat_fields(pid);
  return fields.size() > 19 ? std::stoull(fields[19]) : 0;
}

bool process_is_running(pid_t pid, unsigned long long start_time) {
  const std::vector<std::string> fields = proc_stat_fields(pid);
  return fields.size() > 19 && fields[0] != "Z" && fields[0] != "X" && std::stoull(fields[19]) == start_time;
}

}  // namespace o2lab
