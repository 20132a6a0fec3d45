// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/night_children.h"

#include <csignal>
#include <list>

#include "base/parse_json.h"
#include "base/process.h"
#include "base/temporary_dir.h"
#include "cli/command.h"
#include "kernel/build_request.h"

namespace o2lab {

namespace {

class RunningChild {
 public:
  RunningChild(ChildJob job, fs::path error_file)
      : job_(std::move(job)), error_file_(std::move(error_file)), process_(start()) {}

  Duration allowed_overrun() const { return job_.command.stop == ChildCommand::Stop::itself ? 30s : 0s; }

  void terminate() {
    constexpr Duration kGrace = 50s;
    if (!terminated_at_) {
      ::kill(job_.command.stop == ChildCommand::Stop::group ? -process_.pid() : process_.pid(), SIGTERM);
      terminated_at_ = HostClock::now();
    }
    if (HostClock::now() - *terminated_at_ > kGrace) ::kill(-process_.pid(), SIGKILL);
  }

  bool has_ended(Duration within) { return process_.wait(Deadline::in_host_time(within)).has_value(); }

  void report_result() {
    const ExitStatus status = process_.poll().value();
    ChildResult result{status.signal != 0 ? 128 + status.signal : status.code, status.text()};
    if (const nlohmann::json error = try_parse_json(read_file_or_empty(error_file_));
        !status.ok() && error.is_object()) {
      result.error = error.value("text", "");
      result.is_compile_error = error.value("kind", "") == name_of(ErrorKind::kernel);
    }
    result.has_fatal_error = fs::exists(error_file_);
    job_.on_end(result);
  }

 private:
  Process start() const {
    Process::Options options{job_.command.argv, job_.command.env, job_.command.log};
    options.argv.insert(options.argv.begin(), {"setpriv", "--pdeathsig", "TERM", "--"});
    options.env[kErrorFileVariable] = error_file_;
    options.env["O2LAB"] = o2lab_program();
    std::fflush(stdout);
    return Process::start(options);
  }

  ChildJob job_;
  fs::path error_file_;
  Process process_;
  std::optional<HostClock::time_point> terminated_at_;
};

}  // namespace

const std::string& o2lab_program() {
  static const std::string program =
      fs::weakly_canonical(build_variable("O2LAB").empty() ? "/proc/self/exe" : build_variable("O2LAB"));
  return program;
}

void NightChildren::run_jobs(int max_running, const std::function<std::optional<ChildJob>()>& next) {
  const TemporaryDir errors(cache_dir() / "nightly");
  std::list<RunningChild> running;
  for (int started = 0;;) {
    while (std::ssize(running) < max_running && has_time() && !stop_.raised()) {
      std::optional<ChildJob> job = next();
      if (!job) break;
      running.emplace_back(std::move(*job), errors.path() / std::to_string(++started));
    }
    if (running.empty()) break;
    const size_t count = running.size();
    while (running.size() == count) {
      on_poll();
      running.remove_if([&](RunningChild& child) {
        if (stop_.raised() || (deadline && HostClock::now() > *deadline + child.allowed_overrun()))
          child.terminate();
        if (!child.has_ended(Duration(200ms) / static_cast<int64_t>(count))) return false;
        if (!stop_.raised()) child.report_result();
        return true;
      });
    }
  }
  if (stop_.raised()) throw NightInterrupted();
}

ChildResult NightChildren::run(const ChildCommand& command) {
  ChildResult out{124, "the time budget is used up"};
  std::optional<ChildJob> job = ChildJob{command, [&](const ChildResult& result) { out = result; }};
  run_jobs(1, [&] { return std::exchange(job, std::nullopt); });
  return out;
}

std::string NightChildren::budget_left() const {
  if (!deadline) return "none";
  const int64_t seconds = std::max<int64_t>((*deadline - HostClock::now()) / 1s, 0) + 1;
  return fmt::format("{}h{}s", seconds / 3600, seconds % 3600);
}

}  // namespace o2lab
