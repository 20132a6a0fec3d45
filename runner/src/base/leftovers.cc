// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/leftovers.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <nlohmann/json.hpp>
#include <sstream>

#include "base/clock.h"
#include "base/error.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/process/supervisor.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

using nlohmann::json;

constexpr const char* kStateDirAdvice = "set XDG_STATE_HOME to a writable directory";

struct RecordedProcess {
  pid_t pid = 0;
  unsigned long long start_time = 0;
};

struct DeadRunRecord {
  std::string id;
  fs::path runtime_dir;
  RecordedProcess supervisor;
  std::vector<RecordedProcess> processes;
};

fs::path run_records_dir() {
  return state_dir() / "runs";
}

json to_json(pid_t pid) {
  return {{"pid", pid}, {"start_time", process_start_ticks(pid)}};
}

RecordedProcess recorded_process_from_json(const json& object) {
  return {object.value("pid", 0), object.value("start_time", 0ULL)};
}

// Parses the file in which a run has recorded its processes. An incomplete last line, left by a killed
// writer, is ignored.
DeadRunRecord parse_run_record(const std::string& text) {
  DeadRunRecord run;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    const json object = json::parse(line, nullptr, false);
    if (!object.is_object()) continue;
    if (object.contains("id")) {
      run.id = object.value("id", "");
      run.runtime_dir = object.value("runtime_dir", "");
      if (object.contains("supervisor")) run.supervisor = recorded_process_from_json(object["supervisor"]);
    } else {
      run.processes.push_back(recorded_process_from_json(object));
    }
  }
  return run;
}

bool readable_within(int fd, int milliseconds) {
  pollfd p{fd, POLLIN, 0};
  return ::poll(&p, 1, milliseconds) > 0;
}

// Opens a pidfd for the recorded process; empty when it has exited. The start time is read after the pidfd is
// open, so the pid cannot be reused in between.
UniqueFd open_pidfd(const RecordedProcess& process) {
  if (process.pid <= 1 || process.start_time == 0) return {};
  UniqueFd handle(static_cast<int>(::syscall(SYS_pidfd_open, process.pid, 0)));
  if (!handle || process_start_ticks(process.pid) != process.start_time || readable_within(handle.get(), 0))
    return {};
  return handle;
}

bool kill_recorded_process(const RecordedProcess& process) {
  const UniqueFd handle = open_pidfd(process);
  if (!handle || ::syscall(SYS_pidfd_send_signal, handle.get(), SIGKILL, nullptr, 0) != 0) return false;
  readable_within(handle.get(), 5000);  // its ports and locks are released only when it has exited
  return true;
}

// Accepts only directories that make_runtime_dir() can have created, and no symbolic links: the record may
// have been edited.
bool is_runtime_dir(const fs::path& dir) {
  struct stat info {};
  if (dir.filename().native().rfind("o2lab-", 0) != 0) return false;
  if (::lstat(dir.c_str(), &info) != 0 || !S_ISDIR(info.st_mode) || info.st_uid != ::geteuid()) return false;
  const fs::path parent = dir.parent_path();
  const char* runtime = std::getenv("XDG_RUNTIME_DIR");
  return parent == "/tmp" || parent == "/dev/shm" ||
         (runtime != nullptr && *runtime != '\0' && parent == runtime);
}

std::string clean_up_dead_run(const DeadRunRecord& run) {
  int ended = 0;
  for (const RecordedProcess& process : run.processes) ended += kill_recorded_process(process) ? 1 : 0;
  const bool had_dir = is_runtime_dir(run.runtime_dir);
  std::error_code error;
  if (had_dir) fs::remove_all(run.runtime_dir, error);
  if (error)
    return fmt::format(
        "the earlier run {} was killed: stopped {} of its leftover processes, but its directory {} cannot be removed: {}",
        run.id, ended, run.runtime_dir.native(), error.message());
  if (ended == 0 && !had_dir) return {};
  return fmt::format("the earlier run {} was killed: stopped {} of its leftover processes{}", run.id, ended,
                     had_dir ? " and removed " + run.runtime_dir.native() : "");
}

// Checks that a run id is safe to use in a path. The id comes from a record file that may have been edited.
bool is_safe_run_id(const std::string& id) {
  return !id.empty() && id.find('/') == std::string::npos;
}

// Cleans up after one run if it is dead. Returns the line to report; empty when the run is alive or left
// nothing behind.
std::string clean_up_run_if_dead(const fs::path& file) {
  const UniqueFd fd = open_if_owned(file);  // no other user may choose what is killed
  if (!fd || ::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) return {};
  const DeadRunRecord run = parse_run_record(read_rest(fd));
  if (open_pidfd(run.supervisor)) return {};
  std::string line = clean_up_dead_run(run);
  std::error_code ignored;
  if (is_safe_run_id(run.id)) fs::remove(lab_discovery_file(run.id), ignored);
  ::unlink(file.c_str());
  return line;
}

}  // namespace

LeftoverRecord::LeftoverRecord(const std::string& id, const fs::path& runtime_dir)
    : file_(run_records_dir() / (id + ".jsonl")) {
  std::error_code error;
  fs::create_directories(run_records_dir(), error);
  if (error)
    fail(ErrorKind::environment, "{}: cannot be created: {}: {}", run_records_dir().native(), error.message(),
         kStateDirAdvice);
  if (fs::exists(file_)) fail(ErrorKind::input, "{}: a run with this id is already recorded", file_.native());
  // Lock the record file before it gets its final name. Otherwise sweep_leftovers() could find the file
  // unlocked and take this run for dead.
  const fs::path unnamed = file_.native() + ".new";
  fd_ = UniqueFd(::open(unnamed.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600));
  if (!fd_ || ::flock(fd_.get(), LOCK_EX | LOCK_NB) != 0)
    fail(ErrorKind::environment, "{}: cannot be written: {}: {}", unnamed.native(), std::strerror(errno),
         kStateDirAdvice);
  json head = {{"id", id}, {"runtime_dir", runtime_dir.native()}};
  if (supervisor_pid() > 0) head["supervisor"] = to_json(supervisor_pid());
  write_line(json_text(head));
  add(::getpid());
  if (::rename(unnamed.c_str(), file_.c_str()) != 0) fail_errno(fmt::format("rename to {}", file_.native()));
  dir_lock_ = UniqueFd(::open(runtime_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (dir_lock_) ::flock(dir_lock_.get(), LOCK_SH | LOCK_NB);
  remove_at_exit(runtime_dir, file_);
}

LeftoverRecord::~LeftoverRecord() {
  ::unlink(file_.c_str());
}

void LeftoverRecord::add(pid_t pid) {
  const json object = to_json(pid);
  if (object["start_time"] == 0) return;
  const std::lock_guard lock(mutex_);
  write_line(json_text(object));
}

void LeftoverRecord::write_line(const std::string& line) {
  const std::string text = line + "\n";
  if (::write(fd_.get(), text.data(), text.size()) != static_cast<ssize_t>(text.size()))
    fail_errno(fmt::format("write {}", file_.native()));
}

std::vector<std::string> sweep_leftovers() {
  std::vector<std::string> lines;
  try {
    std::error_code error;
    for (fs::directory_iterator at(run_records_dir(), error), end; !error && at != end; at.increment(error)) {
      if (at->path().extension() != ".jsonl") continue;
      if (std::string line = clean_up_run_if_dead(at->path()); !line.empty())
        lines.push_back(std::move(line));
    }
  } catch (const std::exception& e) {
    lines.push_back(fmt::format("cleaning up after killed runs: {}", e.what()));
  }
  return lines;
}

}  // namespace o2lab
