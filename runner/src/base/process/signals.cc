// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/signals.h"

#include <atomic>
#include <cerrno>

#include "base/error.h"

namespace o2lab {

namespace {

std::atomic<const StopFd*> signal_stop_target = nullptr;
std::atomic<int> first_received_signal = 0;
static_assert(std::atomic<const StopFd*>::is_always_lock_free && std::atomic<int>::is_always_lock_free);

void on_signal(int number) {
  const int saved = errno;
  int none = 0;
  first_received_signal.compare_exchange_strong(none, number);
  if (const StopFd* stop = signal_stop_target.load(); stop != nullptr) stop->raise();
  errno = saved;
}

}  // namespace

StopSignalHandler::StopSignalHandler() {
  const StopFd* unset = nullptr;
  if (!signal_stop_target.compare_exchange_strong(unset, &stop_))
    fail(ErrorKind::infra, "internal error: a second SignalStop was created");
  first_received_signal = 0;
  struct sigaction action {};
  action.sa_handler = on_signal;
  action.sa_flags = SA_RESTART;
  sigemptyset(&action.sa_mask);
  for (size_t i = 0; i < signals_.size(); ++i) ::sigaction(signals_[i], &action, &before_[i]);
}

StopSignalHandler::~StopSignalHandler() {
  for (size_t i = 0; i < signals_.size(); ++i) ::sigaction(signals_[i], &before_[i], nullptr);
  signal_stop_target = nullptr;
}

int StopSignalHandler::first_signal_received() const {
  return first_received_signal;
}

int stop_signal_fd() {
  const StopFd* stop = signal_stop_target.load();
  return stop != nullptr ? stop->get() : -1;
}

}  // namespace o2lab
