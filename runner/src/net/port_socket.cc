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

constexpr size_t kLengthPrefixBytes = sizeof(uint32_t);
/// Size of the output buffer. It holds all frames of one read from a socket, even if a fault duplicates each
/// frame.
constexpr size_t kMaxPendingBytes = 2 * (kLengthPrefixBytes + kMaxFrameBytes);

}  // namespace

PortSocket::PortSocket(fs::path path, int epoll, uint64_t tag)
    : path_(std::move(path)),
      epoll_(epoll),
      epoll_tag_(tag),
      listener_(listen_unix(path_)),
      receive_buffer_(kLengthPrefixBytes + kMaxFrameBytes) {
  fs::permissions(path_, fs::perms::owner_read | fs::perms::owner_write);
  update_epoll(EPOLL_CTL_ADD, listener_.get(), EPOLLIN);
}

void PortSocket::update_epoll(int operation, int fd, uint32_t events) const {
  epoll_event event{};
  event.events = events;
  event.data.u64 = epoll_tag_;
  if (::epoll_ctl(epoll_, operation, fd, &event) != 0) fail_errno("epoll_ctl");
}

bool PortSocket::accept() {
  UniqueFd next(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!next) return false;
  disconnect();
  qemu_connection_ = std::move(next);
  update_epoll(EPOLL_CTL_ADD, qemu_connection_.get(), EPOLLIN);
  return true;
}

void PortSocket::disconnect() {
  // close() does not remove the socket from the epoll set while a forked child has a copy of it.
  if (qemu_connection_) update_epoll(EPOLL_CTL_DEL, qemu_connection_.get(), 0);
  qemu_connection_.reset();
  send_buffer_.clear();
  consumed_bytes_ = received_bytes_ = 0;
  waiting_for_writable_ = false;
}

std::span<const Frame> PortSocket::serve() {
  received_frames_.clear();
  if (waiting_for_writable_) flush();
  if (qemu_connection_) receive();
  if (received_frames_.empty()) accept();
  return received_frames_;
}

void PortSocket::receive() {
  received_bytes_ -= consumed_bytes_;
  std::memmove(receive_buffer_.data(), receive_buffer_.data() + std::exchange(consumed_bytes_, 0),
               received_bytes_);
  const ssize_t n = ::recv(qemu_connection_.get(), receive_buffer_.data() + received_bytes_,
                           receive_buffer_.size() - received_bytes_, 0);
  if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (n <= 0) return disconnect();
  received_bytes_ += static_cast<size_t>(n);
  while (received_bytes_ - consumed_bytes_ >= kLengthPrefixBytes) {
    uint32_t length = 0;
    std::memcpy(&length, receive_buffer_.data() + consumed_bytes_, kLengthPrefixBytes);
    length = ntohl(length);
    if (length > kMaxFrameBytes) return disconnect();
    if (received_bytes_ - consumed_bytes_ < kLengthPrefixBytes + length) return;
    received_frames_.emplace_back(receive_buffer_.data() + consumed_bytes_ + kLengthPrefixBytes, length);
    consumed_bytes_ += kLengthPrefixBytes + length;
  }
}

PortSocket::Sent PortSocket::send(std::span<const Frame> frames) {
  // Accept pending connections too, because a new QEMU may have connected since the socket was last polled.
  do {
    if (!qemu_connection_) continue;
    const Sent sent = buffer_frames(frames);
    if (flush()) return sent;
  } while (accept());
  return {};
}

PortSocket::Sent PortSocket::buffer_frames(std::span<const Frame> frames) {
  Sent sent;
  for (const Frame frame : frames) {
    if (send_buffer_.size() >= kMaxPendingBytes) break;
    const uint32_t length = htonl(static_cast<uint32_t>(frame.size()));
    for (const Frame part : {std::as_bytes(std::span(&length, 1)), frame})
      send_buffer_.insert(send_buffer_.end(), part.begin(), part.end());
    ++sent.frames;
    sent.bytes += frame.size();
  }
  return sent;
}

bool PortSocket::flush() {
  const ssize_t n = ::send(qemu_connection_.get(), send_buffer_.data(), send_buffer_.size(), MSG_NOSIGNAL);
  // QEMU has closed the connection. Keep the socket open until the frames that QEMU sent last have been read.
  if (n < 0 && (errno == EPIPE || errno == ECONNRESET)) return false;
  if (n > 0) send_buffer_.erase(send_buffer_.begin(), send_buffer_.begin() + n);
  const bool pending = !send_buffer_.empty();
  if (std::exchange(waiting_for_writable_, pending) != pending)
    update_epoll(EPOLL_CTL_MOD, qemu_connection_.get(), pending ? EPOLLIN | EPOLLOUT : uint32_t{EPOLLIN});
  return true;
}

}  // namespace o2lab
