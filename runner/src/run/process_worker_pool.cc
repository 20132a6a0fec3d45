// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/process_worker_pool.h"

#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/process/child.h"
#include "base/process/cpu_time.h"
#include "base/process/process.h"
#include "caseapi/case_spec.h"
#include "caseapi/servers.h"
#include "report/formats/terminal_text.h"
#include "report/write.h"
#include "worker/json_lines.h"

namespace o2lab {

struct ProcessWorkerPool::WorkerProcess {
  WorkerProcess(int worker_number, UniqueFd end)
      : number(worker_number), fd(std::move(end)), lines(fd.get()) {}
  int number;
  UniqueFd fd;
  JsonLines lines;
  /// receives the worker's stderr if the pool's stderr is a terminal, so that the pool can clear the activity
  /// line first
  UniqueFd errors;
  pid_t pid = -1;
  bool ready = false;
  std::optional<Trial> current, last;
  TimePoint trial_started_at;
  bool stuck = false;                       ///< the worker exceeded a timeout and was killed
  std::string step;                         ///< the last step that the case has reported
  std::optional<CaseResult> early_verdict;  ///< of the current trial, whose faults are being shrunk
};

namespace {

ExitStatus wait_for_exit(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  ExitStatus out;
  if (WIFSIGNALED(status))
    out.signal = WTERMSIG(status);
  else
    out.code = WEXITSTATUS(status);
  return out;
}

double parse_seconds_field(const nlohmann::json& totals, const char* key) {
  return std::strtod(totals.value(key, "0").c_str(), nullptr);
}

Duration extra_time_for(const Trial& trial) {
  return find_case(trial.test)->spec.nodes == 0 ? kServersTimeout : Duration::zero();
}

std::array<UniqueFd, 2> socket_pair() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) fail_errno("socketpair");
  return {UniqueFd(ends[0]), UniqueFd(ends[1])};
}

}  // namespace

ProcessWorkerPool::ProcessWorkerPool(WorkerMain main, fs::path run_dir, const Limits& limits,
                                     const StopFd& stop)
    : WorkerPool(std::move(run_dir), limits, stop), worker_main_(std::move(main)) {
  wall_offset_ns();  // computed before the fork, so that all workers convert timestamps alike
  // Start a single worker first, so that errors in the input are reported only once.
  start_worker();
  while (!workers_.empty() && !first_worker_ready_) poll_workers();
  if (!first_worker_ready_)
    throw first_error_.value_or(Error(ErrorKind::infra, "the first worker process did not start"));
}

ProcessWorkerPool::~ProcessWorkerPool() {
  // After finish(), no worker is left. After an exception, the supervisors of the workers clean up.
  for (const auto& worker : workers_) {
    ::kill(worker->pid, SIGTERM);
    worker->fd.reset();
    wait_for_exit(worker->pid);
  }
}

ProcessWorkerPool::WorkerProcess& ProcessWorkerPool::start_worker() {
  std::array<UniqueFd, 2> messages = socket_pair();
  std::array<UniqueFd, 2> errors;
  if (::isatty(STDERR_FILENO) == 1) errors = socket_pair();
  auto worker = std::make_unique<WorkerProcess>(limits_.first_worker_number + started_workers_++,
                                                std::move(messages[0]));
  worker->pid = fork_child([&] {
    // Close the sockets of the other workers, or they would not notice when the pool exits.
    for (const auto& other : workers_) other->fd.reset();
    worker->fd.reset();
    ::signal(SIGQUIT, SIG_DFL);  // for kill_stuck_workers(): shells make background jobs ignore SIGQUIT
    if (errors[1]) ::dup2(errors[1].get(), STDERR_FILENO);
    return worker_main_(worker->number, messages[1].get());
  });
  worker->errors = std::move(errors[0]);
  return *workers_.emplace_back(std::move(worker));
}

bool ProcessWorkerPool::assign_trial(WorkerProcess* worker) {
  if (shutting_down_ || !stop_reason().empty())
    waiting_trial_.reset();
  else if (!waiting_trial_)
    waiting_trial_ = request_trial(*strategy_, worker != nullptr && worker->last ? &*worker->last : nullptr);
  if (!waiting_trial_ || (shared_admission_ && !shared_admission_->admit(running_trials(), *waiting_trial_)))
    return false;
  std::optional<Trial> trial = std::exchange(waiting_trial_, std::nullopt);
  if (worker == nullptr) worker = &start_worker();
  worker->trial_started_at = Clock::now();
  worker->step.clear();
  worker->lines.send({{"trial", *trial}});
  worker->current = std::move(trial);
  return true;
}

void ProcessWorkerPool::assign_trials_to_idle_workers() {
  for (const auto& worker : workers_)
    if (!worker->current && !assign_trial(worker.get())) return;
  // Only a few dead workers are replaced, because the number of supervisor processes is limited, and because
  // restarting does not help if every worker dies.
  constexpr int kMaxReplacements = 8;
  while (std::ssize(workers_) < limits_.workers && started_workers_ < limits_.workers + kMaxReplacements)
    if (!assign_trial(nullptr)) return;
  if (workers_.empty() && stop_reason().empty()) fatal_error_ = "the worker processes keep dying";
}

void ProcessWorkerPool::kill_stuck_workers() {
  constexpr Duration kStopTimeout = 5min;
  if (stop_.raised() && !stop_requested_at_) stop_requested_at_ = Clock::now();
  for (const auto& worker : workers_) {
    if (!worker->current || worker->stuck) continue;
    const Duration timeout = limits_.trial_timeout + extra_time_for(*worker->current);
    const bool timed_out = stop_requested_at_ ? Clock::now() - *stop_requested_at_ > kStopTimeout
                                              : limits_.trial_timeout > Duration::zero() &&
                                                    Clock::now() - worker->trial_started_at > timeout;
    if (!timed_out) continue;
    worker->stuck = true;
    ::kill(worker->pid, SIGQUIT);  // the worker's supervisor kills any process that is left
  }
}

void ProcessWorkerPool::poll_workers() {
  kill_stuck_workers();
  std::vector<WorkerProcess*> polled;
  std::vector<pollfd> fds;
  for (const auto& worker : workers_) {
    polled.push_back(worker.get());
    fds.push_back({worker->fd.get(), POLLIN, 0});
    fds.push_back({worker->errors.get(), POLLIN, 0});
  }
  // Do not poll the stop descriptor once it is raised, because poll() would return at once each time. The
  // workers see the stop request themselves and send their results.
  if (!stop_.raised()) fds.push_back({stop_.get(), POLLIN, 0});
  if (!limits_.quiet && has_running_trial()) activity_line_.show(activity_text());
  ::poll(fds.data(), fds.size(), waiting_trial_ ? 100 : 1000);
  for (size_t i = 0; i < polled.size(); ++i) {
    WorkerProcess& worker = *polled[i];
    forward_stderr(worker);
    if (fds[2 * i].revents == 0) continue;
    const bool open = worker.lines.read_more();
    while (const auto message = worker.lines.next_message()) on_message(worker, *message);
    if (!open) on_worker_exit(worker);
  }
}

void ProcessWorkerPool::forward_stderr(WorkerProcess& worker) {
  std::array<char, 4096> bytes{};
  while (worker.errors) {
    const ssize_t n = ::recv(worker.errors.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (n == 0) worker.errors.reset();
    if (n <= 0) return;
    activity_line_.clear();
    const std::string text =
        terminal_of(stderr).wrapped({bytes.data(), static_cast<size_t>(n)}, kRemarkIndent);
    std::fwrite(text.data(), 1, text.size(), stderr);
  }
}

void ProcessWorkerPool::on_message(WorkerProcess& worker, const nlohmann::json& message) {
  if (message.contains("doing")) {
    worker.step = message.value("doing", "");
  } else if (message.contains("ready")) {
    worker.ready = true;
    if (!std::exchange(first_worker_ready_, true)) result_ = message["ready"].get<RunResult>();
  } else if (message.contains("verdict")) {
    const CaseResult& result = worker.early_verdict.emplace(message["verdict"].get<CaseResult>());
    activity_line_.clear();
    // The strategy writes the excuse into the final result. Without that result, --resume repeats the case.
    if (!message.value("excused", false)) store_early_verdict(result);
    if (!limits_.quiet)
      print_remark("{} has failed, and runs again with fewer faults: {}", result.full_name(),
                   first_line(result.reason()));
  } else if (message.contains("result")) {
    if (const std::string error = message.value("broken", ""); !error.empty()) fatal_error_ = error;
    on_trial_end(worker, message["result"].get<CaseResult>());
    // this worker gets the next trial first, because it may be able to reuse its nodes
    assign_trial(&worker);
  } else if (message.contains("stays")) {
    has_failure_ = true;
  } else if (message.contains("totals")) {
    runner_cpu_seconds_ += parse_seconds_field(message["totals"], "runner_cpu_s");
    qemu_cpu_seconds_ += parse_seconds_field(message["totals"], "qemu_cpu_s");
    if (message["totals"].contains("unwritten")) timeline_error_ = message["totals"].value("unwritten", "");
  } else if (message.contains("error")) {
    if (!first_error_)
      first_error_.emplace(message.value("kind", ErrorKind::infra), message.value("error", ""));
    if (first_worker_ready_)
      fatal_error_ = fmt::format("lab {}: {}", worker.number, message.value("error", ""));
  }
}

void ProcessWorkerPool::store_early_verdict(CaseResult result) {
  if (journal().session_count() == 0) return;
  result.messages.push_back({"the faults have not been shrunk yet"});
  try {
    journal().add(result);
    write_case_reports(result, run_dir_);
  } catch (const Error& error) {
    print_remark("{}", error.what());
  }
}

void ProcessWorkerPool::on_trial_end(WorkerProcess& worker, CaseResult result) {
  activity_line_.clear();
  worker.early_verdict.reset();
  worker.last = std::exchange(worker.current, std::nullopt);
  deliver_result(*strategy_, *worker.last, std::move(result));
  activity_line_.restart_interval();
}

void ProcessWorkerPool::on_worker_exit(WorkerProcess& worker) {
  const ExitStatus status = wait_for_exit(worker.pid);
  forward_stderr(worker);
  if (!worker.ready) {
    if (first_worker_ready_ && fatal_error_.empty() && !stop_.raised())
      fatal_error_ =
          fmt::format("the worker process of lab {} did not start: {}", worker.number, status.text());
  } else if (worker.early_verdict) {
    CaseResult result = *worker.early_verdict;
    result.messages.push_back({"the faults were not shrunk, because the worker has ended: " + status.text()});
    on_trial_end(worker, std::move(result));
  } else if (worker.current && !(stop_.raised() && status.ok())) {
    // A clean exit after a stop means that the trial never began. Any other exit fails the trial.
    CaseResult result = result_without_run(find_case(worker.current->test)->spec);
    if (!worker.current->as.empty()) result.name = worker.current->as;
    result.lab = worker.number;
    result.seed = result_.seed + worker.current->repetition;
    // Results are stored by directory, so this result must not overwrite that of an earlier round.
    if (std::error_code ignored; fs::exists(run_dir_ / result.folder() / "verdict.json", ignored))
      result.dir = fmt::format("{}.lab{}", result.folder(), worker.number);
    result.verdict = Verdict::error;
    result.failure = FailureClass::infra;
    result.started = worker.trial_started_at;
    result.messages.push_back(
        {worker.stuck ? fmt::format("the worker of lab {} did not finish the case in {} and was killed",
                                    worker.number, human(Clock::now() - worker.trial_started_at))
                      : fmt::format("the worker of lab {} exited while it ran the case: {}", worker.number,
                                    status.text()),
         "", 0, FindingKind::lab});
    on_trial_end(worker, std::move(result));
  }
  std::erase_if(workers_, [&](const auto& one) { return one.get() == &worker; });
}

std::vector<const Trial*> ProcessWorkerPool::running_trials() const {
  std::vector<const Trial*> out;
  for (const auto& worker : workers_)
    if (worker->current) out.push_back(&*worker->current);
  return out;
}

std::string ProcessWorkerPool::activity_text() const {
  std::vector<RunningTrial> running;
  for (const auto& worker : workers_)
    if (const std::optional<Trial>& trial = worker->current)
      running.push_back({trial->test + (trial->label.empty() ? "" : " (" + trial->label + ")"),
                         Clock::now() - worker->trial_started_at,
                         expected_duration_ ? expected_duration_(trial->test) : Duration::zero()});
  Progress progress = strategy_->progress().value_or(Progress{static_cast<int>(result_.cases.size())});
  if (limits_.budget_end && progress.time_left)
    progress.time_left = std::min<Duration>(*progress.time_left, *limits_.budget_end - HostClock::now());
  std::string out = progress_line(
      progress, static_cast<int>(std::ranges::count_if(result_.cases, &CaseResult::failed)), running);
  if (workers_.size() == 1 && !workers_.front()->step.empty()) out += ": " + workers_.front()->step;
  return out;
}

void ProcessWorkerPool::run_until(Strategy& strategy, const std::function<bool()>& is_done) {
  strategy_ = &strategy;
  while (!is_done()) {
    assign_trials_to_idle_workers();
    if (shared_admission_ && !waiting_trial_) shared_admission_->set_running(running_trials());
    if (!has_running_trial() && (!waiting_trial_ || !stop_reason().empty())) break;
    poll_workers();
    enforce_budget();
  }
  activity_line_.clear();
}

void ProcessWorkerPool::finish(Strategy& strategy) {
  shutting_down_ = true;
  run(strategy);
  for (const auto& worker : workers_) ::shutdown(worker->fd.get(), SHUT_WR);
  const Deadline deadline = Deadline::in(60s);
  while (!workers_.empty() && !deadline.passed()) poll_workers();
  result_.duration = Clock::now() - result_.started;
  // This process has no lab, so its clock is the host's clock.
  result_.host["wall_s"] = fmt::format("{:.2f}", to_seconds(result_.duration));
  result_.host["runner_cpu_s"] = fmt::format("{:.2f}", runner_cpu_seconds_ + to_seconds(own_cpu_time()));
  result_.host["qemu_cpu_s"] = fmt::format("{:.2f}", qemu_cpu_seconds_);
}

}  // namespace o2lab
