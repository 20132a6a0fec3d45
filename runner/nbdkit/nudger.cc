// SPDX-License-Identifier: GPL-2.0-or-later
#include "nudger.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>

#include "base/error.h"

namespace o2lab {

namespace {

// nbdkit sends a reply only after the filter has returned, so a nudge can overtake the reply that it is meant
// for. The nudge is therefore repeated at doubling intervals.
constexpr int kFirstRepeatMs = 10;
constexpr int kLastRepeatMs = 5000;
constexpr int kNoRepeat = -1;

}  // namespace

ReplyNudger::ReplyNudger(const std::string& socket, const std::vector<std::string>& devices,
                         RequestGate& request_gate)
    : gate_(request_gate),
      listener_(listen_unix(socket)),
      requested_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  if (!requested_) fail_errno("eventfd");
  // The read must be asynchronous, because it can stall in place of the request that it releases.
  for (const std::string& device : devices)
    nudge_commands_ +=
        fmt::format(R"({{"execute": "human-monitor-command", )"
                    R"("arguments": {{"command-line": "qemu-io -d {} \"aio_read -q 0 1\""}}}})",
                    device);
  thread_ = std::thread([this] { run(); });
}

ReplyNudger::~ReplyNudger() {
  stop_.raise();
  thread_.join();
}

void ReplyNudger::request_nudge() const {
  ::eventfd_write(requested_.get(), 1);
}

void ReplyNudger::run() noexcept {
  int repeat_ms = kNoRepeat;
  while (!stop_.raised()) {
    std::array<pollfd, 4> watched{{{requested_.get(), POLLIN, 0},
                                   {monitor_.get(), POLLIN, 0},
                                   {listener_.get(), POLLIN, 0},
                                   {stop_.get(), POLLIN, 0}}};
    const bool timed_out = ::poll(watched.data(), watched.size(), repeat_ms) == 0;
    if (watched[1].revents != 0) discard_monitor_output();
    if (watched[2].revents != 0) accept_monitor();
    eventfd_t requests = 0;
    if (::eventfd_read(requested_.get(), &requests) == 0)
      repeat_ms = kFirstRepeatMs;
    else if (timed_out)
      repeat_ms = repeat_ms < kLastRepeatMs ? 2 * repeat_ms : kNoRepeat;
    else
      continue;
    if (gate_.hold_stats().held > 0)
      send_to_monitor(nudge_commands_);
    else
      repeat_ms = kNoRepeat;
  }
}

// Each boot of the node is a new QEMU, which replaces the previous one.
void ReplyNudger::accept_monitor() {
  UniqueFd connection(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!connection) return;
  monitor_ = std::move(connection);
  send_to_monitor(R"({"execute": "qmp_capabilities"})");
}

void ReplyNudger::discard_monitor_output() {
  std::array<char, 4096> buffer;
  const ssize_t length = ::recv(monitor_.get(), buffer.data(), buffer.size(), 0);
  if (length == 0 || (length < 0 && errno != EINTR && errno != EAGAIN)) monitor_ = UniqueFd();
}

// Errors are ignored: either QEMU has exited, or its socket is full of nudges that it has yet to execute.
void ReplyNudger::send_to_monitor(const std::string& commands) const {
  if (monitor_) ::send(monitor_.get(), commands.data(), commands.size(), MSG_NOSIGNAL);
}

}  // namespace o2lab
