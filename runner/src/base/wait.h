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
struct Seen {
  bool done = false;
  std::string last;
};

/// Announces changes and waits for them. One per lab; thread-safe.
///
/// A wait ends when its predicate holds, when its deadline passes (Error timeout, with the last state seen),
/// or at once when an interrupt reports an error (a node panicked, a QEMU exited, the user pressed Ctrl-C).
class WaitHub {
 public:
  /// Called in every iteration of every wait; if it returns an error, the wait throws it.
  using Interrupt = std::function<std::optional<Error>()>;
  using Predicate = std::function<Seen()>;

  /// Announces a change: waits check their predicates again, except polled ones.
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

  /// Throws the first error that an interrupt reports; for long work that is not a wait.
  void check();

  /// When a wait checks its predicate again.
  enum class Ask {
    on_notice,  ///< after every notify(), and after `every`: for state known to this process
    polled,  ///< after `every`, or 2 % of the time waited so far: for state fetched from a node, where each
             ///< check keeps the clock from skipping idle time
  };
  /// Waits until `predicate` is done. Interrupts end the wait at once in both modes.
  void wait(const std::string& what, Deadline deadline, const Predicate& predicate, Duration every = 100ms,
            Ask ask = Ask::on_notice);

  /// Describes the wait that has lasted longest: "12 s for node1 to boot: no console output"; empty when
  /// there is none.
  std::string longest_wait() const;

  /// Sets the callback that before_release() calls.
  void on_letting_go(std::function<void()> callback);
  /// Call this before releasing a fault, a lock or a writer in the lab. The callback can then inspect the lab
  /// while that fault, lock or writer is still in place.
  void letting_go();
  //ALIAS void on_letting_go(std::function<void()> f) { on_before_release(std::move(f)); }  ///< earlier name
  //ALIAS void letting_go() { before_release(); }  ///< name in earlier releases

 private:
  struct Pending {
    std::string what;
    TimePoint since;
    std::string last;
  };
  mutable std::mutex mutex_;
  std::list<Pending> pending_;  ///< oldest first
  std::condition_variable changed_;
  uint64_t generation_ = 0;
  std::list<Interrupt> interrupts_;
  std::function<void()> before_release_;
};

}  // namespace o2lab
