// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/line_source.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <limits>
#include <utility>

#include "base/error.h"

namespace o2lab {

namespace {

constexpr size_t kMaxBytesPerWakeup = size_t{256} * 1024;

}  // namespace

LineSource::LineSource(ReaderLoop& loop, Options options)
    : loop_(loop),
      options_(std::move(options)),
      listener_(listen_unix(options_.socket)),
      splitter_([this](const StampedLine& line) {
        if (options_.on_line) options_.on_line(line);
      }) {
  if (!options_.raw_file.empty()) {
    raw_file_fd_ =
        UniqueFd(::open(options_.raw_file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
    if (!raw_file_fd_) fail_errno(fmt::format("create {}", options_.raw_file.native()));
  }
  loop_.watch(listener_.get(), [this] { accept_client(); });
}

LineSource::~LineSource() {
  loop_.unwatch(listener_.get());
  if (client_) loop_.unwatch(client_.get());
  ::unlink(options_.socket.c_str());
}

bool LineSource::send(std::string_view text) {
  bool sent = false;
  loop_.run_between_callbacks([&] {
    sent = client_ && ::send(client_.get(), text.data(), text.size(), MSG_DONTWAIT | MSG_NOSIGNAL) ==
                          static_cast<ssize_t>(text.size());
  });
  return sent;
}

void LineSource::drain() {
  loop_.run_between_callbacks([&] { read_client(std::numeric_limits<size_t>::max()); });
}

void LineSource::accept_client() {
  UniqueFd client(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!client) return;
  if (client_) {
    // A new QEMU has connected before all output of the previous QEMU was read. Read that output first.
    read_client(std::numeric_limits<size_t>::max());
    if (client_) close_client();
  }
  client_ = std::move(client);
  loop_.watch(client_.get(), [this] { read_client(kMaxBytesPerWakeup); });
}

void LineSource::read_client(size_t budget) {
  char buffer[16384];
  for (size_t taken = 0; client_ && taken < budget;) {
    const ssize_t n = ::read(client_.get(), buffer, sizeof buffer);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && errno == EAGAIN) return;
    if (n <= 0) {
      close_client();
      return;
    }
    const std::string_view bytes(buffer, static_cast<size_t>(n));
    taken += bytes.size();
    append_to_raw_file(bytes);
    splitter_.feed(bytes, Clock::now());
  }
}

void LineSource::close_client() {
  loop_.unwatch(client_.get());
  client_.reset();
  splitter_.finish();
  if (options_.on_end) options_.on_end();
}

void LineSource::append_to_raw_file(std::string_view bytes) {
  while (raw_file_fd_ && !bytes.empty()) {
    const ssize_t n = ::write(raw_file_fd_.get(), bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) {
      raw_file_fd_.reset();
      return;
    }
    bytes.remove_prefix(static_cast<size_t>(n));
  }
}

}  // namespace o2lab
