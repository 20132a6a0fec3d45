// SPDX-License-Identifier: GPL-2.0-or-later
#include "ssh/ssh_process.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "base/error.h"
#include "base/time/lab_clock.h"
#include "base/time/timed_wait.h"
#include "base/timeout_error.h"
#include "ssh/output_tail.h"

namespace o2lab {

namespace {

constexpr Duration kCommandStopTimeout = 1s;

int64_t to_whole_milliseconds(Duration d) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(d).count();
}

}  // namespace

void log_command(EventLog* log, int node, const CommandResult& result) {
  if (log == nullptr) return;
  nlohmann::json fields{{"command", shorten(result.command)},
                        {"ms", to_whole_milliseconds(result.finished - result.started)}};
  if (result.signal.empty())
    fields["status"] = result.exit_status;
  else
    fields["status"] = result.status_text();
  OutputTail output;
  output.add(result.out);
  output.add(result.err);
  if (!result.out.empty() || !result.err.empty()) fields["output"] = output.lines();
  log->add(node, event_type::kSshCommand, std::move(fields));
}

void log_failed_command(EventLog* log, int node, const std::string& command, const Error& error,
                        Duration took) {
  if (log == nullptr) return;
  log->add(node, event_type::kSshCommand,
           {{"command", shorten(command)},
            {"ms", to_whole_milliseconds(took)},
            {"status", name_of(error.kind())},
            {"error", error.what()}});
}

SshProcess::SshProcess(const SshTarget& target, const std::string& command, LineCallback on_line,
                       Deadline deadline, const StopFd& gone, EventLog* log)
    : log_(log),
      node_number_(target.number),
      max_output_bytes_(target.most_output),
      on_line_(std::move(on_line)),
      wakeup_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      splitter_([this](const StampedLine& line) {
        if (on_line_) on_line_(line);
      }),
      session_(target, deadline, gone),
      channel_(session_, command, deadline,
               [this](std::string_view bytes, bool is_error) { on_output(bytes, is_error); }) {
  if (!wakeup_fd_) fail_errno("eventfd");
  result_.node = target.node;
  result_.command = command;
  result_.started = Clock::now();
  thread_ = std::thread([this] { run_io_thread(); });
}

SshProcess::~SshProcess() {
  stop();
  thread_.join();
}

void SshProcess::on_output(std::string_view bytes, bool is_error) {
  const TimePoint now = Clock::now();
  {
    const std::lock_guard lock(mutex_);
    append_command_output(result_, bytes, is_error, max_output_bytes_);
    if (!is_error) stdout_chunk_arrivals_.emplace_back(bytes.size(), now);
  }
  if (!is_error) splitter_.feed(bytes, now);
}

void SshProcess::run_io_thread() {
  std::exception_ptr error;
  std::string pending;
  try {
    pump_channel(pending);
    {
      const std::lock_guard lock(mutex_);
      output_ended_ = true;
    }
    splitter_.finish();
  } catch (...) {
    error = std::current_exception();
  }
  finish(error);
}

void SshProcess::pump_channel(std::string& pending) {
  for (;;) {
    bool close_stdin = false;
    bool stop = false;
    {
      const std::lock_guard lock(mutex_);
      pending += std::exchange(pending_stdin_, {});
      close_stdin = close_stdin_requested_;
      stop = stop_requested_;
    }
    if (stop && !channel_.closed()) {
      channel_.terminate_command(kCommandStopTimeout);
      return;
    }
    std::string_view unsent = pending;
    channel_.send(unsent);
    pending.erase(0, pending.size() - unsent.size());
    if (pending.empty() && close_stdin) channel_.send_eof();
    session_.process();
    channel_.rethrow_sink_exception();
    if (channel_.closed()) return;
    channel_.wait(!pending.empty(), Deadline::in(1h), wakeup_fd_.get());
    uint64_t count = 0;
    [[maybe_unused]] const auto n = ::read(wakeup_fd_.get(), &count, sizeof count);
  }
}

void SshProcess::finish(std::exception_ptr error) {
  {
    const std::lock_guard lock(mutex_);
    result_.finished = Clock::now();
    result_.exit_status = channel_.exit_status();
    result_.signal = channel_.exit_signal();
    const bool ended = result_.exit_status >= 0 || !result_.signal.empty();
    if (!result_.signal.empty()) result_.exit_status = -1;
    // After stop() the server may not have reported an exit status: assume SIGTERM.
    if (!ended && stop_requested_) {
      result_.signal = "TERM";
      error = nullptr;
    } else if (!ended && !error) {
      error = std::make_exception_ptr(
          Error(ErrorKind::infra,
                fmt::format("{}: the SSH server closed the channel of `{}` without reporting an exit status",
                            result_.node, shorten(result_.command))));
    }
    error_ = error;
  }
  try {
    if (error) std::rethrow_exception(error);
    log_command(log_, node_number_, result_);
  } catch (const Error& e) {
    log_failed_command(log_, node_number_, result_.command, e, result_.finished - result_.started);
  } catch (const std::exception& e) {
    log_failed_command(log_, node_number_, result_.command, Error(ErrorKind::check, e.what()),
                       result_.finished - result_.started);
  }
  const std::lock_guard lock(mutex_);
  done_ = true;
  command_ended_.notify_all();
}

void SshProcess::wake_io_thread() const {
  const uint64_t one = 1;
  [[maybe_unused]] const auto n = ::write(wakeup_fd_.get(), &one, sizeof one);
}

void SshProcess::write(std::string_view bytes) {
  {
    const std::lock_guard lock(mutex_);
    if (done_) return;
    pending_stdin_ += bytes;
  }
  wake_io_thread();
}

void SshProcess::close_stdin() {
  {
    const std::lock_guard lock(mutex_);
    close_stdin_requested_ = true;
  }
  wake_io_thread();
}

bool SshProcess::running() const {
  const std::lock_guard lock(mutex_);
  return !done_;
}

std::vector<StampedLine> SshProcess::lines() const {
  const std::lock_guard lock(mutex_);
  std::vector<StampedLine> out;
  LineSplitter splitter([&](const StampedLine& line) { out.push_back(line); });
  std::string_view rest = result_.out;
  for (const auto& [size, at] : stdout_chunk_arrivals_) {
    splitter.feed(rest.substr(0, size), at);
    rest.remove_prefix(size);
  }
  if (output_ended_) splitter.finish();
  return out;
}

CommandResult SshProcess::wait(Deadline deadline) {
  const Duration limit = deadline.left();
  const IdleScope idle;
  std::unique_lock lock(mutex_);
  if (!wait_until(command_ended_, lock, deadline.when(), [&] { return done_; }))
    fail_after_waiting(limit, "{}: `{}` did not end within {}; last output: {}", result_.node,
                       shorten(result_.command), human(Clock::now() - result_.started),
                       result_.out.empty() ? "none" : shorten_to_end(result_.out));
  if (error_) std::rethrow_exception(error_);
  return result_;
}

void SshProcess::stop() {
  {
    const std::lock_guard lock(mutex_);
    if (done_) return;
    stop_requested_ = true;
  }
  wake_io_thread();
  if (std::this_thread::get_id() == thread_.get_id()) return;
  std::unique_lock lock(mutex_);
  command_ended_.wait(lock, [&] { return done_; });
}

}  // namespace o2lab
