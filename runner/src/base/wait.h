// SPDX-License-Identifier: GPL-2.0-or-later
// Waits for a condition with a deadline, and aborts all waits of a lab when something goes wrong.
#pragma once

#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/error.h"

namespace o2lab {

/// Result of a predicate: whether it holds, and the state to report as "last seen: …" when the wait times
/// out.
struct PredicateResult {
  bool done = false;
  std::string last;
};
using Seen = PredicateResult;  ///< earlier name

/// Announces changes and waits for them. One per lab; thread-safe.
///
/// A wait ends when its predicate holds, when its deadline passes (ErrorKind::timeout, with the last state
/// seen), or at once when an interrupt reports an error (a node panicked, a QEMU exited, the user pressed
/// Ctrl-C).
class WaitHub {
 public:
  /// Called in every iteration of every wait; if it returns an error, the wait throws it.
  using Interrupt = std::function<std::optional<Error>()>;
  using Predicate = std::function<PredicateResult()>;

  /// Makes all waits in the mode Ask::on_notice evaluate their predicates again.
  void notify();

  /// Keeps an interrupt installed while the guard exists.
  class Guard {
   public:
    Guard(WaitHub* hub, std::list<Interrupt>::iterator at) : hub_(hub), at_(at) {}
    Guard(Guard&& other) noexcept : hub_(std::exchange(other.hub_, nullptr)), at_(other.at_) {}
    Guard& operator=(Guard&&) = delete;
    ~Guard();

   private:
    WaitHub* hub_;
    std::list<Interrupt>::iterator at_;
  };
  [[nodiscard]] Guard add_interrupt(Interrupt interrupt);

  /// Throws the error of the first interrupt callback that reports one. Call it regularly during long work,
  /// so that Ctrl-C or a node's panic ends that work.
  void check();

  /// When a wait checks its predicate again.
  enum class Ask {
    /// evaluate after each notify() and at the interval `every`; for state that this process holds
    on_notice,
    /// evaluate at the interval `every`, or after 2 % of the time waited so far; for state that is fetched
    /// from a node, because each fetch keeps the clock from fast-forwarding
    polled,
  };
  /// Waits until `predicate` reports that it is done. Throws ErrorKind::timeout at the deadline. An error
  /// from an interrupt callback ends the wait at once.
  void wait(const std::string& what, Deadline deadline, const Predicate& predicate, Duration every = 100ms,
            Ask ask = Ask::on_notice);

  /// Describes the wait that has lasted longest: "12 s for node1 to boot: no console output"; empty when
  /// there is none.
  std::string longest_wait() const;

  /// Sets the function to call just before a case releases a fault, a lock or a writer; see before_release().
  void on_before_release(std::function<void()> callback);
  /// Call this just before a case removes a fault, releases a lock or stops a writing process. It runs the
  /// callback of on_before_release(), which can inspect the lab while the fault, lock or writer is still in
  /// place.
  void before_release();
  void on_letting_go(std::function<void()> f) { on_before_release(std::move(f)); }  ///< earlier name
  void letting_go() { before_release(); }  ///< name in earlier releases

 private:
  struct Pending {
    std::string what;
    TimePoint since;
    std::string last;
  };
  mutable std::mutex mutex_;
  std::list<Pending> active_waits_;  ///< the waits in progress, oldest first
  std::condition_variable changed_;
  uint64_t notify_count_ = 0;
  std::list<Interrupt> interrupt_callbacks_;
  std::function<void()> before_release_;
};

}  // namespace o2lab
