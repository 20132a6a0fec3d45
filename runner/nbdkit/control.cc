// SPDX-License-Identifier: GPL-2.0-or-later
#include "control.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <exception>

namespace o2lab {

namespace {

constexpr size_t kMaxLineLength = 4096;

}  // namespace

ControlServer::ControlServer(const std::string& socket, Handler handler)
    : handler_(std::move(handler)), listener_(listen_unix(socket)) {
  thread_ = std::thread([this] { run_server_loop(); });
}

ControlServer::~ControlServer() {
  stop_.raise();
  thread_.join();
}

void ControlServer::run_server_loop() noexcept {
  while (!stop_.raised()) {
    try {
      poll_once();
    } catch (const std::exception&) {
      clients_.clear();  // out of memory: disconnect the clients, so that none waits for a reply
    }
  }
}

void ControlServer::poll_once() {
  std::vector<pollfd> watched{{stop_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}};
  for (const Client& client : clients_) watched.push_back({client.fd.get(), POLLIN, 0});
  if (::poll(watched.data(), watched.size(), -1) <= 0) return;
  for (size_t i = clients_.size(); i-- > 0;)
    if (watched[i + 2].revents != 0 && !serve_client(clients_[i]))
      clients_.erase(clients_.begin() + static_cast<ptrdiff_t>(i));
  if (watched[1].revents == 0) return;
  UniqueFd fd(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (fd) clients_.push_back({std::move(fd), ""});
}

bool ControlServer::serve_client(Client& client) {
  std::array<char, 512> buffer;
  const ssize_t n = ::recv(client.fd.get(), buffer.data(), buffer.size(), 0);
  if (n < 0 && errno == EINTR) return true;
  if (n <= 0) return false;
  client.partial_line.append(buffer.data(), static_cast<size_t>(n));
  for (size_t end = client.partial_line.find('\n'); end != std::string::npos;
       end = client.partial_line.find('\n')) {
    const std::string out = handler_(client.partial_line.substr(0, end)) + "\n";
    client.partial_line.erase(0, end + 1);
    if (::send(client.fd.get(), out.data(), out.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(out.size()))
      return false;
  }
  return client.partial_line.size() <= kMaxLineLength;
}

}  // namespace o2lab
