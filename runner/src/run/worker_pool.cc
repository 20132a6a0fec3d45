// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/worker_pool.h"

#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/child.h"
#include "base/cpu_time.h"
#include "base/process.h"
#include "caseapi/case_spec.h"
#include "report/write.h"
#include "worker/json_lines.h"

namespace o2lab {

struct WorkerPool::Lab {
  Lab(int lab_number, UniqueFd end) : number(lab_number), fd(std::move(end)), lines(fd.get()) {}
  int number;
  UniqueFd fd;
  JsonLines lines;
  UniqueFd errors;  ///< its stderr, if ours is a terminal: it would write into the activity line
  pid_t pid = -1;
  bool ready = false;
  std::optional<Trial> runs, last;
  TimePoint since;
  bool stuck = false;  ///< exceeded a time limit and was killed
  std::string doing;   ///< last reported step
};

namespace {

ExitStatus reap(pid_t pid) {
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

double seconds_in(const nlohmann::json& totals, const char* key) {
  return std::strtod(totals.value(key, "0").c_str(), nullptr);
}

std::array<UniqueFd, 2> socket_pair() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) fail_errno("socketpair");
  return {UniqueFd(ends[0]), UniqueFd(ends[1])};
}

}  // namespace

WorkerPool::WorkerPool(Main main, fs::path run_dir, const Limits& limits, const StopFd& stop)
    : main_(std::move(main)), run_dir_(std::move(run_dir)), limits_(limits), stop_(stop) {
  wall_offset_ns();  // computed before the fork, so that all labs convert timestamps alike
  // Start a single lab first, so that errors in the input are reported only once.
  start_lab();
  while (!labs_.empty() && !ready_) listen();
  if (!ready_) throw first_error_.value_or(Error(ErrorKind::infra, "the first lab did not start"));
}

WorkerPool::~WorkerPool() {
  // After finish() there is no lab left. After an exception, the supervisors of the labs clean up.
  for (const auto& lab : labs_) {
    ::kill(lab->pid, SIGTERM);
    lab->fd.reset();
    reap(lab->pid);
  }
}

WorkerPool::Lab& WorkerPool::start_lab() {
  std::array<UniqueFd, 2> messages = socket_pair();
  std::array<UniqueFd, 2> errors;
  if (::isatty(STDERR_FILENO) == 1) errors = socket_pair();
  auto lab = std::make_unique<Lab>(limits_.first_lab + started_++, std::move(messages[0]));
  lab->pid = fork_child([&] {
    for (const auto& other : labs_) other->fd.reset();  // else they would not see this process end
    lab->fd.reset();
    ::signal(SIGQUIT, SIG_DFL);  // for end_stuck(): a shell has it ignored in background jobs
    if (errors[1]) ::dup2(errors[1].get(), STDERR_FILENO);
    return main_(lab->number, messages[1].get());
  });
  lab->errors = std::move(errors[0]);
  return *labs_.emplace_back(std::move(lab));
}

bool WorkerPool::give(Lab* lab) {
  if (closing_ || !stopped().empty()) return false;
  std::optional<Trial> trial;
  try {
    trial = strategy_->next(lab != nullptr && lab->last ? &*lab->last : nullptr);
  } catch (const Error& error) {
    broken_ = error.what();
  }
  if (!trial) return false;
  if (lab == nullptr) lab = &start_lab();
  lab->since = Clock::now();
  lab->doing.clear();
  lab->lines.send({{"trial", *trial}});
  lab->runs = std::move(trial);
  return true;
}

void WorkerPool::dispatch() {
  for (const auto& lab : labs_)
    if (!lab->runs && !give(lab.get())) return;
  // The number of supervisors is limited, and restarting does not help if every runner dies.
  constexpr int kSpare = 8;
  while (std::ssize(labs_) < limits_.labs && started_ < limits_.labs + kSpare)
    if (!give(nullptr)) return;
  if (labs_.empty() && stopped().empty()) broken_ = "the processes of the labs die one after another";
}

void WorkerPool::end_stuck() {
  constexpr Duration kAnswerToStop = 5min;
  if (stop_.raised() && !stopped_at_) stopped_at_ = Clock::now();
  for (const auto& lab : labs_) {
    if (!lab->runs || lab->stuck) continue;
    const bool late = stopped_at_
                          ? Clock::now() - *stopped_at_ > kAnswerToStop
                          : limits_.longest > Duration::zero() && Clock::now() - lab->since > limits_.longest;
    if (!late) continue;
    lab->stuck = true;
    ::kill(lab->pid, SIGQUIT);  // its supervisor kills what does not end by itself
  }
}

void WorkerPool::listen() {
  end_stuck();
  std::vector<Lab*> heard;
  std::vector<pollfd> wake;
  for (const auto& lab : labs_) {
    heard.push_back(lab.get());
    wake.push_back({lab->fd.get(), POLLIN, 0});
    wake.push_back({lab->errors.get(), POLLIN, 0});
  }
  // Do not poll a stop that is already raised: poll() would return at once each time. The labs see the stop
  // themselves and answer.
  if (!stop_.raised()) wake.push_back({stop_.get(), POLLIN, 0});
  if (!limits_.quiet && busy()) line_.show("at work: " + at_work());
  ::poll(wake.data(), wake.size(), 1000);
  for (size_t i = 0; i < heard.size(); ++i) {
    Lab& lab = *heard[i];
    pass_on_stderr(lab);
    if (wake[2 * i].revents == 0) continue;
    const bool open = lab.lines.fill();
    while (const auto said = lab.lines.next()) message(lab, *said);
    if (!open) lost(lab);
  }
}

void WorkerPool::pass_on_stderr(Lab& lab) {
  std::array<char, 4096> bytes{};
  while (lab.errors) {
    const ssize_t n = ::recv(lab.errors.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (n == 0) lab.errors.reset();
    if (n <= 0) return;
    line_.clear();
    std::fwrite(bytes.data(), 1, static_cast<size_t>(n), stderr);
  }
}

void WorkerPool::message(Lab& lab, const nlohmann::json& said) {
  if (said.contains("doing")) {
    lab.doing = said.value("doing", "");
  } else if (said.contains("ready")) {
    lab.ready = true;
    if (!std::exchange(ready_, true)) result_ = said["ready"].get<RunResult>();
  } else if (said.contains("result")) {
    if (const std::string broken = said.value("broken", ""); !broken.empty()) broken_ = broken;
    ended(lab, said["result"].get<CaseResult>());
    give(&lab);  // before the other labs, as its nodes may be up for the next trial
  } else if (said.contains("stays")) {
    failed_ = true;
  } else if (said.contains("totals")) {
    runner_cpu_ += seconds_in(said["totals"], "runner_cpu_s");
    qemu_cpu_ += seconds_in(said["totals"], "qemu_cpu_s");
    if (said["totals"].contains("unwritten")) unwritten_ = said["totals"].value("unwritten", "");
  } else if (said.contains("error")) {
    if (!first_error_) first_error_.emplace(said.value("kind", ErrorKind::infra), said.value("error", ""));
    if (ready_) broken_ = fmt::format("lab {}: {}", lab.number, said.value("error", ""));
  }
}

void WorkerPool::ended(Lab& lab, CaseResult result) {
  line_.clear();
  lab.last = std::exchange(lab.runs, std::nullopt);
  try {
    strategy_->take(*lab.last, result);
  } catch (const Error& error) {
    broken_ = error.what();
  }
  std::fflush(stdout);
  line_.said();
  failed_ = failed_ || result.failed();
  add(std::move(result));
}

void WorkerPool::add(CaseResult result) {
  const auto trying = [](const auto& write) {
    try {
      write();
    } catch (const Error& error) {
      fmt::print(stderr, "o2lab: {}\n", error.what());
    }
  };
  trying([&] { write_case_reports(result, run_dir_); });
  // While the run can go on, a skip means that the case cannot run here.
  if (result.verdict != Verdict::skip || stopped().empty()) trying([&] { journal_.add(result); });
  result_.cases.push_back(std::move(result));
}

void WorkerPool::lost(Lab& lab) {
  const ExitStatus status = reap(lab.pid);
  pass_on_stderr(lab);
  if (!lab.ready) {
    if (ready_ && broken_.empty() && !stop_.raised())
      broken_ = fmt::format("lab {} did not start: {}", lab.number, status.text());
  } else if (lab.runs && !(stop_.raised() && status.ok())) {  // one that a stop came before has not begun
    CaseResult result = result_without_run(find_case(lab.runs->test)->spec);
    if (!lab.runs->as.empty()) result.name = lab.runs->as;
    result.lab = lab.number;
    result.seed = result_.seed + lab.runs->repetition;
    // Results are stored by folder, so this one must not take the place of an earlier round.
    if (std::error_code none; fs::exists(run_dir_ / result.folder() / "verdict.json", none))
      result.dir = fmt::format("{}.lab{}", result.folder(), lab.number);
    result.verdict = Verdict::error;
    result.failure = FailureClass::infra;
    result.started = lab.since;
    result.messages.push_back({lab.stuck ? fmt::format("lab {} did not come back from it in {} and was ended",
                                                       lab.number, human(Clock::now() - lab.since))
                                         : fmt::format("the process of lab {} ended in the middle of it: {}",
                                                       lab.number, status.text()),
                               "", 0, FindingKind::lab});
    ended(lab, std::move(result));
  }
  std::erase_if(labs_, [&](const auto& one) { return one.get() == &lab; });
}

bool WorkerPool::busy() const {
  return std::any_of(labs_.begin(), labs_.end(), [](const auto& lab) { return lab->runs.has_value(); });
}

std::string WorkerPool::at_work() const {
  std::string out;
  for (const auto& lab : labs_)
    if (lab->runs)
      out += fmt::format("{}{}{} for {:.0f} s", out.empty() ? "" : ", ", lab->runs->test,
                         lab->runs->label.empty() ? "" : " (" + lab->runs->label + ")",
                         to_seconds(Clock::now() - lab->since));
  if (labs_.size() == 1 && !labs_.front()->doing.empty()) out += ": " + labs_.front()->doing;
  return out;
}

std::string WorkerPool::stopped() const {
  if (stop_.raised()) return "interrupted";
  if (!broken_.empty()) return "the lab broke: " + broken_;
  return failed_ && limits_.stop_at_failure ? "a case has failed and the run ends at the first failure" : "";
}

void WorkerPool::work(Strategy& strategy, const std::function<bool()>& enough) {
  strategy_ = &strategy;
  while (!enough || !enough()) {
    dispatch();
    if (!busy()) break;
    listen();
  }
  line_.clear();
}

void WorkerPool::finish(Strategy& strategy) {
  closing_ = true;
  work(strategy);
  for (const auto& lab : labs_) ::shutdown(lab->fd.get(), SHUT_WR);
  const Deadline deadline = Deadline::in(60s);
  while (!labs_.empty() && !deadline.passed()) listen();
  result_.duration = Clock::now() - result_.started;
  // This process has no lab and thus only the host's clock.
  result_.host["wall_s"] = fmt::format("{:.2f}", to_seconds(result_.duration));
  result_.host["runner_cpu_s"] = fmt::format("{:.2f}", runner_cpu_ + to_seconds(own_cpu()));
  result_.host["qemu_cpu_s"] = fmt::format("{:.2f}", qemu_cpu_);
}

}  // namespace o2lab
