// SPDX-License-Identifier: GPL-2.0-or-later
#include "ssh/ssh_stream.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "base/error.h"

namespace o2lab {

namespace {

constexpr size_t kMaxQueuedBytes = 1 << 20;
constexpr Duration kAbandonGrace = 1s;

}  // namespace

SshStream::SshStream(SshTarget target, std::string command, SshChannel::Sink sink)
    : target_(std::move(target)),
      command_(std::move(command)),
      sink_(std::move(sink)),
      wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  if (!wake_) fail_errno("eventfd");
}

CommandResult SshStream::run(Duration connect_timeout, std::optional<Duration> limit, const StopFd& gone) {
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
  SshChannel channel(session, command_, connected, sink_);
  try {
    return serve(session, channel, limit);
  } catch (const std::exception&) {
    channel.abandon(kAbandonGrace);
    throw;
  }
}

CommandResult SshStream::serve(SshSession& session, SshChannel& channel, std::optional<Duration> limit) {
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
      if (sending.empty()) sending = std::exchange(input_, {});
      queued = !input_.empty();
      last = input_ended_ && !queued;
    }
    queue_has_space_.notify_all();
    std::string_view unsent = sending;
    channel.send(unsent);
    sending.erase(0, sending.size() - unsent.size());
    if (last && sending.empty()) channel.send_eof();
    session.process();
    channel.rethrow();
    if (channel.closed()) break;
    if (deadline.passed())
      fail(ErrorKind::timeout, "{}: `{}` did not end within {}", target_.node, shorten(command_),
           human(*limit));
    channel.wait(queued || !sending.empty(), deadline, wake_.get());
    uint64_t count = 0;
    [[maybe_unused]] const auto n = ::read(wake_.get(), &count, sizeof count);
  }
  result.finished = Clock::now();
  if (channel.exit_status() < 0 && channel.exit_signal().empty()) session.lost("waiting for an exit status");
  result.signal = channel.exit_signal();
  if (result.signal.empty()) result.exit_status = channel.exit_status();
  return result;
}

bool SshStream::feed(std::string_view bytes) {
  {
    std::unique_lock lock(mutex_);
    queue_has_space_.wait(lock, [&] { return finished_ || input_.size() < kMaxQueuedBytes; });
    if (finished_) return false;
    input_ += bytes;
  }
  wake();
  return true;
}

void SshStream::end_input() {
  {
    const std::lock_guard lock(mutex_);
    input_ended_ = true;
  }
  wake();
}

void SshStream::wake() const {
  const uint64_t one = 1;
  [[maybe_unused]] const auto n = ::write(wake_.get(), &one, sizeof one);
}

}  // namespace o2lab
