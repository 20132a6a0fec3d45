// SPDX-License-Identifier: GPL-2.0-or-later
#include "ssh/ssh_stream.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "base/error.h"
#include "base/timeout_error.h"

namespace o2lab {

namespace {

constexpr size_t kMaxQueuedBytes = 1 << 20;
constexpr Duration kStreamStopTimeout = 1s;

}  // namespace

SshStream::SshStream(SshTarget target, std::string command, SshChannel::Sink sink)
    : target_(std::move(target)),
      command_(std::move(command)),
      output_sink_(std::move(sink)),
      wakeup_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  if (!wakeup_fd_) fail_errno("eventfd");
}

CommandResult SshStream::run(Duration connect_timeout, std::optional<Duration> limit, const StopFd& gone,
                             const std::function<void()>& on_start) {
  struct MarkFinished {
    ~MarkFinished() {
      const std::lock_guard lock(stream.mutex_);
      stream.finished_ = true;
      stream.queue_has_space_.notify_all();
    }
    SshStream& stream;
  };
  const MarkFinished mark_finished{*this};
  const Deadline connected = Deadline::in(connect_timeout);
  SshSession session(target_, connected, gone);
  SshChannel channel(session, command_, connected, output_sink_);
  try {
    if (on_start) on_start();
    return pump_until_exit(session, channel, limit);
  } catch (const std::exception&) {
    channel.terminate_command(kStreamStopTimeout);
    throw;
  }
}

CommandResult SshStream::pump_until_exit(SshSession& session, SshChannel& channel,
                                         std::optional<Duration> limit) {
  CommandResult result;
  result.node = target_.node;
  result.command = command_;
  result.started = Clock::now();
  const Deadline deadline = Deadline::in(limit.value_or(24h * 365));
  std::string sending;
  while (!channel.closed()) {
    bool last = false, queued = false;
    {
      const std::lock_guard lock(mutex_);
      if (sending.empty()) sending = std::exchange(pending_stdin_, {});
      queued = !pending_stdin_.empty();
      last = input_ended_ && !queued;
    }
    queue_has_space_.notify_all();
    std::string_view unsent = sending;
    channel.send(unsent);
    sending.erase(0, sending.size() - unsent.size());
    if (last && sending.empty()) channel.send_eof();
    session.process();
    channel.rethrow_sink_exception();
    if (channel.closed()) break;
    if (deadline.passed())
      fail_after_waiting(*limit, "{}: `{}` did not end within {}", target_.node, shorten(command_),
                         human(*limit));
    channel.wait(queued || !sending.empty(), deadline, wakeup_fd_.get());
    uint64_t count = 0;
    [[maybe_unused]] const auto n = ::read(wakeup_fd_.get(), &count, sizeof count);
  }
  result.finished = Clock::now();
  if (channel.exit_status() < 0 && channel.exit_signal().empty())
    session.fail_connection_lost("waiting for an exit status");
  result.signal = channel.exit_signal();
  if (result.signal.empty()) result.exit_status = channel.exit_status();
  return result;
}

bool SshStream::write_stdin(std::string_view bytes) {
  {
    std::unique_lock lock(mutex_);
    queue_has_space_.wait(lock, [&] { return finished_ || pending_stdin_.size() < kMaxQueuedBytes; });
    if (finished_) return false;
    pending_stdin_ += bytes;
  }
  wake_io_loop();
  return true;
}

void SshStream::end_input() {
  {
    const std::lock_guard lock(mutex_);
    input_ended_ = true;
  }
  wake_io_loop();
}

void SshStream::wake_io_loop() const {
  const uint64_t one = 1;
  [[maybe_unused]] const auto n = ::write(wakeup_fd_.get(), &one, sizeof one);
}

}  // namespace o2lab
