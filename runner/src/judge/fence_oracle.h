// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the node deaths in a case with the deaths that the case expects.
#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "judge/result.h"

namespace o2lab {

/// The reason why a node stopped, as observed by the host.
enum class Cause {
  quorum,           ///< o2quo_make_decision fenced it (fs/ocfs2/cluster/quorum.c)
  disk_timeout,     ///< o2hb_write_timeout fenced it (fs/ocfs2/cluster/heartbeat.c)
  own_link,         ///< user-mode heartbeat: its own link was removed while it had the volume mounted
  panic,            ///< any other panic or Oops
  watchdog,         ///< a watchdog device fired
  poison_pill,      ///< sbd read a fencing message
  host_power,       ///< the host cut its power because the case asked for it
  guest_reboot,     ///< the guest restarted in an orderly way
  guest_power_off,  ///< the guest powered off in an orderly way
  unknown,          ///< QEMU ended for no known reason
};
const char* name_of(Cause cause);

/// A node stopped running.
struct Death {
  int node = 0;
  TimePoint at;
  Cause cause = Cause::unknown;
  std::string detail;  ///< the console line that shows the cause, or QEMU's last message
};

/// How long after the start of an expectation the death may come, at the earliest and at the latest.
struct Window {
  Duration not_before = Duration::zero();
  Duration within = Duration::zero();
};
inline Window within(Duration latest) {
  return {Duration::zero(), latest};
}
inline Window between(Duration earliest, Duration latest) {
  return {earliest, latest};
}

/// Compares the deaths in a case with the expected ones. Reports deaths that are unexpected, repeated, too
/// early, too late, missing or of the wrong cause. Independent of the nodes themselves; all methods are
/// thread-safe.
class FenceOracle {
 public:
  struct Expectation {
    int node = 0;
    Cause cause = Cause::unknown;
    TimePoint since;
    Window window;
    std::optional<Death> met;    ///< the death that fulfilled this expectation
    std::optional<Cause> or_by;  ///< alternative cause that is accepted, too
    bool over = false;           ///< the case has ended, so the death can no longer happen
    bool told = false;           ///< the death was already reported as missing
    /// if not empty, any one of these may die; `node` is the first until one does
    std::set<int> one_of = {};

    bool awaits(int dying) const { return !met && (dying == node || one_of.contains(dying)); }
    bool allows(Cause by) const { return by == cause || by == or_by; }
  };

  /// Clears all expectations at the start of a case.
  void reset();
  /// Expects exactly one death of `node` by `cause`, with `window` counted from `since`. Returns the index of
  /// the expectation.
  size_t expect(int node, Cause cause, Window window, TimePoint since);
  /// Expects exactly one death among `nodes`; otherwise like expect().
  size_t expect_one_of(const std::set<int>& nodes, Cause cause, Window window, TimePoint since);
  /// Accepts `cause` as an alternative for the expectation `index`. Call it before the death can happen.
  void or_by(size_t index, Cause cause);
  //ALIAS /// Name in earlier releases.
  //ALIAS void or_by(size_t index, Cause cause) { allow_cause(index, cause); }
  /// Records a death and compares it with the expectations.
  void death(const Death& death);
  /// Restarts the window of the deaths expected of `node`: the fault that causes them begins only now.
  void restart_window(int node);
  /// From now on, counts an unexpected death only if the kernel panicked. Call it when a case has failed and
  /// its faults stay in force while diagnostics are collected. `paused_for` is how long the nodes were
  /// paused; pending expectations are postponed by that time.
  void tolerate_deaths(Duration paused_for);
  /// The code that waited for this death has reported it as missing; do not report it again.
  void mark_reported(size_t index);
  /// Marks the pending expectations of this node as missed, because the case has ended. The final power-off
  /// by the host does not fulfil them.
  void stop_expecting(int node);
  /// True if a death of this node is still expected.
  bool expects_death(int node) const;

  Expectation expectation(size_t index) const;
  /// Returns the finding for an expected death that did not happen.
  static Finding missing(const Expectation& expectation, std::string text);
  /// The first unexpected, wrong, early or late death so far.
  std::optional<std::string> complaint() const;
  //ALIAS /// Name in earlier releases.
  //ALIAS std::optional<std::string> complaint() const { return first_violation(); }
  /// All problems at the end of the case: wrong deaths, then expected deaths that did not come.
  std::vector<Finding> verdict() const;

 private:
  mutable std::mutex mutex_;
  std::vector<Expectation> expectations_;
  void add_violation(const Death& death, std::string text, std::string expected);

  std::vector<Finding> violations_;
  bool tolerates_deaths_ = false;
};

}  // namespace o2lab
