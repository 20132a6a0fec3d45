// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/port_socket.h"

#include <arpa/inet.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

#include "base/error.h"

namespace o2lab {

namespace {

constexpr size_t kLengthBytes = sizeof(uint32_t);
/// Size of the output buffer. It holds all frames of one read from a socket, even if a fault duplicates each
/// frame.
constexpr size_t kMaxPendingBytes = 2 * (kLengthBytes + kMaxFrame);

}  // namespace

PortSocket::PortSocket(fs::path path, int epoll, uint64_t tag)
    : path_(std::move(path)),
      epoll_(epoll),
      tag_(tag),
      listener_(listen_unix(path_)),
      in_(kLengthBytes + kMaxFrame) {
  fs::permissions(path_, fs::perms::owner_read | fs::perms::owner_write);
  watch(EPOLL_CTL_ADD, listener_.get(), EPOLLIN);
}

void PortSocket::watch(int operation, int fd, uint32_t events) const {
  epoll_event event{};
  event.events = events;
  event.data.u64 = tag_;
  if (::epoll_ctl(epoll_, operation, fd, &event) != 0) fail_errno("epoll_ctl");
}

bool PortSocket::accept() {
  UniqueFd next(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!next) return false;
  disconnect();
  qemu_ = std::move(next);
  watch(EPOLL_CTL_ADD, qemu_.get(), EPOLLIN);
  return true;
}

void PortSocket::disconnect() {
  // close() does not remove the socket from the epoll set while a forked child has a copy of it.
  if (qemu_) watch(EPOLL_CTL_DEL, qemu_.get(), 0);
  qemu_.reset();
  out_.clear();
  taken_ = filled_ = 0;
  waits_to_write_ = false;
}

std::span<const Frame> PortSocket::serve() {
  frames_.clear();
  if (waits_to_write_) flush();
  if (qemu_) receive();
  if (frames_.empty()) accept();
  return frames_;
}

void PortSocket::receive() {
  filled_ -= taken_;
  std::memmove(in_.data(), in_.data() + std::exchange(taken_, 0), filled_);
  const ssize_t n = ::recv(qemu_.get(), in_.data() + filled_, in_.size() - filled_, 0);
  if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (n <= 0) return disconnect();
  filled_ += static_cast<size_t>(n);
  while (filled_ - taken_ >= kLengthBytes) {
    uint32_t length = 0;
    std::memcpy(&length, in_.data() + taken_, kLengthBytes);
    length = ntohl(length);
    if (length > kMaxFrame) return disconnect();
    if (filled_ - taken_ < kLengthBytes + length) return;
    frames_.emplace_back(in_.data() + taken_ + kLengthBytes, length);
    taken_ += kLengthBytes + length;
  }
}

PortSocket::Sent PortSocket::send(std::span<const Frame> frames) {
  // Accept pending connections too, because a new QEMU may have connected since the socket was last polled.
  do {
    if (!qemu_) continue;
    const Sent sent = queue(frames);
    if (flush()) return sent;
  } while (accept());
  return {};
}

PortSocket::Sent PortSocket::queue(std::span<const Frame> frames) {
  Sent sent;
  for (const Frame frame : frames) {
    if (out_.size() >= kMaxPendingBytes) break;
    const uint32_t length = htonl(static_cast<uint32_t>(frame.size()));
    for (const Frame part : {std::as_bytes(std::span(&length, 1)), frame})
      out_.insert(out_.end(), part.begin(), part.end());
    ++sent.frames;
    sent.bytes += frame.size();
  }
  return sent;
}

bool PortSocket::flush() {
  const ssize_t n = ::send(qemu_.get(), out_.data(), out_.size(), MSG_NOSIGNAL);
  // QEMU has closed the connection. Keep the socket open until the frames that QEMU sent last have been read.
  if (n < 0 && (errno == EPIPE || errno == ECONNRESET)) return false;
  if (n > 0) out_.erase(out_.begin(), out_.begin() + n);
  const bool pending = !out_.empty();
  if (std::exchange(waits_to_write_, pending) != pending)
    watch(EPOLL_CTL_MOD, qemu_.get(), pending ? EPOLLIN | EPOLLOUT : uint32_t{EPOLLIN});
  return true;
}

}  // namespace o2lab
