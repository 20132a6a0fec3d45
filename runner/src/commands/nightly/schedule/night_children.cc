// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/schedule/night_children.h"

#include <unistd.h>

#include <csignal>
#include <fstream>
#include <list>

#include "base/files/temporary_dir.h"
#include "base/process/host_limits.h"
#include "base/process/process.h"
#include "base/text/parse_json.h"
#include "cli/command.h"
#include "cli/duration_option.h"

namespace o2lab {

namespace {

/// The claim of one command on the host, from before its start to its end.
class ClaimOfChild {
 public:
  ClaimOfChild(const SharedClaims& claims, NightTasks& tasks, int rank, LabUse use)
      : claims_(claims), tasks_(tasks) {
    claims_.update([&](HostClaims& all) { id_ = all.add(rank, use); });
  }
  ClaimOfChild(const ClaimOfChild&) = delete;
  ClaimOfChild& operator=(const ClaimOfChild&) = delete;
  ~ClaimOfChild() {
    try {
      claims_.update([this](HostClaims& all) { all.remove(id_); });
    } catch (const std::exception&) {
      // The next request reports the error.
    }
    tasks_.notify();
  }

  bool admit() const {
    bool is_admitted = false;
    claims_.update([&](HostClaims& all) { is_admitted = all.admit_command(id_); });
    return is_admitted;
  }
  std::string address() const { return claims_.address_of(id_); }

 private:
  const SharedClaims& claims_;
  NightTasks& tasks_;
  int id_ = 0;
};

/// Prints the lines of a growing file, each behind a prefix.
class PrefixedOutput {
 public:
  PrefixedOutput(const fs::path& file, std::string prefix) : file_(file), prefix_(std::move(prefix)) {}

  void print_new_lines(bool is_complete) {
    for (std::string part; std::getline(file_, part);) {
      line_ += part;
      if (!file_.eof()) print_line();
    }
    file_.clear();
    if (is_complete && !line_.empty()) print_line();
    std::fflush(stdout);
  }

 private:
  void print_line() {
    // The main configuration may have its activity line on the terminal.
    fmt::print("{}{}{}\n", ::isatty(STDOUT_FILENO) == 1 ? "\r\033[K" : "", prefix_, std::exchange(line_, ""));
  }

  std::ifstream file_;
  std::string prefix_, line_;
};

class RunningChild {
 public:
  RunningChild(ChildJob job, std::unique_ptr<ClaimOfChild> claim, fs::path error_file,
               const std::string& prefix)
      : job_(std::move(job)),
        claim_(std::move(claim)),
        error_file_(std::move(error_file)),
        process_(start(prefix)) {}

  Duration allowed_overrun() const { return job_.command.stop == ChildCommand::Stop::itself ? 30s : 0s; }

  void terminate() {
    constexpr Duration kGrace = 50s;
    if (!terminated_at_) {
      ::kill(job_.command.stop == ChildCommand::Stop::group ? -process_.pid() : process_.pid(), SIGTERM);
      terminated_at_ = HostClock::now();
    }
    if (HostClock::now() - *terminated_at_ > kGrace) ::kill(-process_.pid(), SIGKILL);
  }

  bool has_ended(NightTasks& tasks, Duration within) {
    bool has_status = false;
    tasks.yield_during([&] { has_status = process_.wait(Deadline::in_host_time(within)).has_value(); });
    if (output_) output_->print_new_lines(has_status);
    return has_status;
  }

  void report_result() {
    const ExitStatus status = process_.poll().value();
    ChildResult result{status.signal != 0 ? 128 + status.signal : status.code, status.text()};
    if (const nlohmann::json error = try_parse_json(read_file_or_empty(error_file_));
        !status.ok() && error.is_object()) {
      result.error = error.value("text", "");
      result.is_compile_error = error.value("kind", "") == name_of(ErrorKind::kernel);
    }
    result.has_fatal_error = fs::exists(error_file_);
    result.took = HostClock::now() - began_;
    job_.on_end(result);
  }

 private:
  Process start(const std::string& prefix) {
    Process::Options options{job_.command.argv, job_.command.env, job_.command.log};
    options.argv.insert(options.argv.begin(), {"setpriv", "--pdeathsig", "TERM", "--"});
    options.env[kErrorFileVariable] = error_file_;
    options.env["O2LAB"] = o2lab_program();
    if (claim_ && job_.command.labs != LabUse::unmanaged) options.env[kClaimVariable] = claim_->address();
    if (options.out.empty() && !prefix.empty()) {
      options.out = error_file_.native() + ".log";
      write_file(options.out, "");
      output_.emplace(options.out, prefix);
    }
    std::fflush(stdout);
    return Process::start(options);
  }

  ChildJob job_;
  std::unique_ptr<ClaimOfChild> claim_;
  fs::path error_file_;
  std::optional<PrefixedOutput> output_;
  HostClock::time_point began_ = HostClock::now();
  Process process_;
  std::optional<HostClock::time_point> terminated_at_;
};

}  // namespace

NightChildren::NightChildren(const StopFd& stop, int labs)
    : stop_(stop),
      labs_(labs),
      tasks_(std::make_shared<NightTasks>()),
      claims_(std::make_shared<SharedClaims>(
          HostClaims(labs, host_capacity(usable_cpu_count(), available_memory())))) {}

void NightChildren::run_jobs(const std::function<std::optional<ChildJob>()>& next) {
  constexpr Duration kPollInterval = 200ms;
  const TemporaryDir errors(cache_dir() / "nightly");
  std::list<RunningChild> running;
  std::optional<ChildJob> waiting;
  std::unique_ptr<ClaimOfChild> claim;  // of `waiting`
  bool may_have_next = true;
  for (int started = 0;;) {
    if (!has_time() || stop_.raised()) {
      waiting.reset();
      claim.reset();
    } else if (!waiting && may_have_next) {
      waiting = next();
      may_have_next = waiting.has_value();
      if (waiting && waiting->command.labs != LabUse::none)
        claim = std::make_unique<ClaimOfChild>(*claims_, *tasks_, rank, waiting->command.labs);
    }
    if (waiting && (!claim || claim->admit())) {
      if (claim) let_next_row_start();
      running.emplace_back(ChildJob{with_budget_and_priority(waiting->command), waiting->on_end},
                           std::exchange(claim, nullptr), errors.path() / std::to_string(++started),
                           output_prefix);
      waiting.reset();
      continue;
    }
    if (running.empty()) {
      if (!waiting) break;
      const HostClock::time_point began = HostClock::now();
      tasks_->wait_for_notification(kPollInterval);
      time_without_lab += HostClock::now() - began;
    }
    on_poll();
    running.remove_if([&, count = std::ssize(running)](RunningChild& child) {
      if (stop_.raised() || is_cancelled() ||
          (deadline && HostClock::now() > *deadline + child.allowed_overrun()))
        child.terminate();
      if (!child.has_ended(*tasks_, kPollInterval / count)) return false;
      if (!stop_.raised()) child.report_result();
      may_have_next = true;
      return true;
    });
  }
  if (stop_.raised()) throw NightInterrupted();
}

ChildResult NightChildren::run(const ChildCommand& command) {
  ChildResult out{124, "the time budget is used up"};
  std::optional<ChildJob> job = ChildJob{command, [&](const ChildResult& result) { out = result; }};
  run_jobs([&] { return std::exchange(job, std::nullopt); });
  return out;
}

ChildCommand NightChildren::with_budget_and_priority(ChildCommand command) const {
  std::vector<std::string>& argv = command.argv;
  if (command.stop == ChildCommand::Stop::itself) {
    std::string budget = "none";
    if (deadline) {
      const int64_t seconds = std::max<int64_t>((*deadline - HostClock::now()) / 1s, 0) + 1;
      budget = fmt::format("{}h{}s", seconds / 3600, seconds % 3600);
    }
    while (const std::optional<std::string> own = take_budget_argument(argv))
      if (parse_budget(*own).value_or(Duration::max()) < parse_budget(budget).value_or(Duration::max()))
        budget = *own;
    argv.insert(argv.begin() + 2, {"--budget", budget});
  }
  if (has_low_priority) argv.insert(argv.begin(), "nice");
  return command;
}

}  // namespace o2lab
