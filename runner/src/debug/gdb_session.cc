// SPDX-License-Identifier: GPL-2.0-or-later
#include "debug/gdb_session.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/error.h"
#include "base/time/clock_stop.h"
#include "debug/gdb_protocol.h"
#include "vm/gdb_stub.h"

namespace o2lab {

namespace {

constexpr int kPeerStartPollMs = 10;    ///< while the target runs ahead of its peers
constexpr int kNodeStatePollMs = 100;   ///< to notice nodes that have died or were started
constexpr int kDetachTimeoutMs = 5000;  ///< for QEMU to read the detach request

GdbStub& gdb_stub_of(Node& node) {
  if (!node.running()) fail(ErrorKind::input, "{} is off", node.name());
  if (node.suspended())
    fail(ErrorKind::input, "{} is paused by a fault: remove the fault with `o2lab heal`", node.name());
  auto* stub = dynamic_cast<GdbStub*>(&node.domain());
  if (stub == nullptr) fail(ErrorKind::environment, "{}: its hypervisor has no gdb stub", node.name());
  return *stub;
}

/// Returns nothing at the end of the connection.
std::string receive_some(int fd) {
  std::array<char, 8192> bytes{};
  ssize_t n = 0;
  do n = ::recv(fd, bytes.data(), bytes.size(), 0);
  while (n < 0 && errno == EINTR);
  return {bytes.data(), static_cast<size_t>(std::max<ssize_t>(n, 0))};
}

/// Ignores errors, because the next receive_some() reports the end of the connection.
void send_whole(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return;
    bytes.remove_prefix(static_cast<size_t>(n));
  }
}

/// Any node may die at any time, and that must not keep the others stopped.
void ignoring_errors(const std::function<void()>& work) {
  try {
    work();
  } catch (const Error&) {
    // The timeline has the node's death.
  }
}

/// Runs `work`, and returns the middle of its duration as an estimate of when it took effect.
HostClock::time_point midpoint_of(const std::function<void()>& work) {
  const HostClock::time_point begun = HostClock::now();
  work();
  return begun + (HostClock::now() - begun) / 2;
}

}  // namespace

GdbSession::GdbSession(Cluster& cluster, Node& target, const StopFd& lab_ends)
    : cluster_(cluster),
      target_(target),
      lab_ends_(lab_ends),
      incarnation_(target.incarnation()),
      stub_(gdb_stub_of(target)),
      socket_(cluster.plan().runtime_dir / (target.name() + ".gdb")),
      stub_socket_(cluster.plan().runtime_dir / (target.name() + ".gdbstub")),
      listener_(listen_unix(socket_)) {
  stub_.start_gdb_stub(stub_socket_);
  served_ = std::async(std::launch::async, [this] { serve(); });
}

GdbSession::~GdbSession() {
  stop_.raise();
  served_.wait();
}

bool GdbSession::is_in_use() const {
  return connected_ && served_.wait_for(2s) == std::future_status::timeout;
}

bool GdbSession::target_is_alive() const {
  return target_.running() && target_.incarnation() == incarnation_;
}

void GdbSession::serve() {
  UniqueFd gdb;
  while (!gdb) {
    std::array<pollfd, 2> ready{{{listener_.get(), POLLIN, 0}, {stop_.get(), POLLIN, 0}}};
    ::poll(ready.data(), ready.size(), -1);
    if (stop_.raised()) return;
    gdb = UniqueFd(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  }
  connected_ = true;
  listener_.reset();
  ignoring_errors([&] {
    if (!target_is_alive()) return;
    const UniqueFd stub = connect_unix(stub_socket_);  // stops the target
    balance_.set_target_running(true, HostClock::now());
    balance_.set_peers_running(true, HostClock::now());
    after_target_stopped();
    relay(gdb.get(), stub.get());
    if (target_is_alive() && !detached_) detach(stub.get());
  });
  bypass_disk_holds(target_, false);
  resume_peers();
}

void GdbSession::relay(int gdb, int stub) {
  GdbMessageSplitter from_gdb, from_stub;
  while (!stop_.raised() && !lab_ends_.raised() && target_is_alive()) {
    const bool target_is_ahead = balance_.target_runs() && !balance_.peers_run();
    std::array<pollfd, 3> ready{{{stub, POLLIN, 0}, {gdb, POLLIN, 0}, {stop_.get(), POLLIN, 0}}};
    const int count =
        ::poll(ready.data(), ready.size(), target_is_ahead ? kPeerStartPollMs : kNodeStatePollMs);
    if (ready[0].revents != 0) {
      const std::string bytes = receive_some(stub);
      if (bytes.empty()) return;
      for (const std::string& message : from_stub.feed(bytes)) {
        if (balance_.target_runs() && !detached_ && reports_stop(message)) after_target_stopped();
        send_whole(gdb, message);
      }
    }
    if (ready[1].revents != 0) {
      const std::string bytes = receive_some(gdb);
      if (bytes.empty()) return;
      // Only whole packets are passed on, so that the stub can still be understood if gdb is killed.
      for (const std::string& message : from_gdb.feed(bytes)) {
        if (resumes_target(message)) before_target_resumes();
        detached_ = detached_ || detaches_from_target(message);
        send_whole(stub, message);
      }
    }
    if (count != 0 || balance_.peers_run()) continue;
    if (balance_.peers_must_follow(HostClock::now()))
      resume_peers();
    else
      pause_peers();  // a fault command may have started a node since the stop
  }
}

void GdbSession::before_target_resumes() {
  bypass_disk_holds(target_, false);
  if (!balance_.peers_run() && balance_.peers_must_start_first(HostClock::now())) resume_peers();
  balance_.set_target_running(true, HostClock::now());
}

void GdbSession::after_target_stopped() {
  balance_.set_target_running(false, HostClock::now());
  if (balance_.peers_run()) balance_.set_peers_running(false, midpoint_of([this] { pause_peers(); }));
  bypass_disk_holds(target_, true);
  stop_lab_clock();
}

void GdbSession::detach(int stub) {
  bypass_disk_holds(target_, true);
  send_whole(stub, kGdbDetachSequence);
  // QEMU closes the connection once it has read everything.
  ::shutdown(stub, SHUT_WR);
  pollfd readable{stub, POLLIN, 0};
  while (::poll(&readable, 1, kDetachTimeoutMs) > 0 && !receive_some(stub).empty()) {
  }
  // A breakpoint that was hit just before its removal stops the guest once more.
  if (target_is_alive() && !target_.suspended()) stub_.leave_debug_stop();
}

void GdbSession::pause_peers() {
  std::vector<Node*> peers = cluster_.running_nodes();
  std::erase_if(peers, [this](const Node* node) { return node == &target_ || node->suspended(); });
  on_each(peers, [this](Node& node) {
    bypass_disk_holds(node, true);
    ignoring_errors([&] { node.suspend(); });
    bypass_disk_holds(node, false);
  });
  for (Node* node : peers)
    if (std::ranges::count(paused_peers_, node) == 0) paused_peers_.push_back(node);
}

void GdbSession::resume_peers() {
  restart_lab_clock();
  balance_.set_peers_running(true, midpoint_of([this] {
                               on_each(std::exchange(paused_peers_, {}), [](Node& node) {
                                 if (node.running() && node.suspended())
                                   ignoring_errors([&] { node.resume(); });
                               });
                             }));
}

void GdbSession::bypass_disk_holds(const Node& node, bool on) {
  for (int volume = 0; volume < cluster_.plan().volumes; ++volume)
    ignoring_errors([&] {
      if (DiskPath& path = cluster_.path(node.number(), volume); path.faulty()) path.bypass_holds(on);
    });
}

}  // namespace o2lab
