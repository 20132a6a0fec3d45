// SPDX-License-Identifier: GPL-2.0-or-later
// Decides the order in which the cases of a run start.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// Schedules a list of cases on the workers, round after round; a round runs each case once. A worker takes
/// the longest remaining case, so that no long case starts when everything else is done. Options::first
/// precedes all others, so that the first verdict comes early.
class Rounds {
 public:
  using Cases = std::vector<const RegisteredCase*>;
  using Fits = std::function<bool(const Cases& running, const RegisteredCase&)>;
  /// The settings of the scheduler. Each callback may be empty.
  struct Options {
    int workers = 1;
    unsigned rounds = 1;
    /// Returns the expected duration of a case, or zero if it is unknown. Cases of unknown duration start
    /// first: those marked TakesLong(), then those with more nodes.
    std::function<Duration(const RegisteredCase&)> expected_duration = {};
    /// Returns true if the host has the resources to start the case in parallel to the running cases. If not,
    /// other cases start first.
    Fits fits = {};
    /// Returns true if the case needs no further rounds.
    std::function<bool(const RegisteredCase&)> is_settled = {};
    /// Returns true if this round of the case, counted from 0, has a result from before --resume.
    std::function<bool(const RegisteredCase&, unsigned round)> has_result = {};
    bool keep_order = false;                ///< start the cases in the given order, whatever their durations
    const RegisteredCase* first = nullptr;  ///< the case that starts the run, unless keep_order is set
  };
  struct Slot {
    const RegisteredCase* one;
    unsigned round;  ///< the index of the round, from 0
  };

  Rounds(Cases cases, Options options) : options_(std::move(options)), cases_(std::move(cases)) {}

  /// Returns what an idle worker runs next. Returns nothing if everything has started, or if no case fits
  /// now.
  std::optional<Slot> next();
  /// Records that a round of this case has ended, and how long it took.
  void on_end(const std::string& test, unsigned round, Duration took);
  /// Starts no further round. The current round still completes.
  void stop() { options_.rounds = started_rounds_; }

  /// Estimates the remaining time from the durations of cases in this and earlier runs; empty if none is
  /// known.
  std::optional<Duration> time_left() const;

 private:
  struct Running {
    Slot slot;
    TimePoint since;
  };
  void refill_waiting_cases();
  Duration recorded_duration(const RegisteredCase* one) const;
  /// Returns how many times longer than recorded the cases of this run take.
  double measured_slowdown() const;
  bool has_result(const RegisteredCase* one, unsigned round) const {
    return options_.has_result && options_.has_result(*one, round);
  }
  /// Returns the average number of busy workers so far. The result is below Options::workers if cases had to
  /// wait for host resources.
  double average_busy_workers() const;

  Options options_;
  const Cases cases_;
  Cases waiting_;  ///< the cases of the current round that have not started, longest first
  unsigned started_rounds_ = 0;
  std::vector<Running> running_;
  std::map<const RegisteredCase*, Duration>
      measured_durations_;                ///< the latest duration of each case in this run
  std::optional<TimePoint> first_start_;  ///< when the first trial started
  Duration busy_time_{};                  ///< the sum of the durations of all ended trials
};

/// Returns the case that gives an early and meaningful first verdict: the shortest one on the most common
/// set-up with several nodes. The other cases on that set-up can use its checkpoint. Returns null if no such
/// case has a known duration.
const RegisteredCase* quick_first_case(
    const Rounds::Cases& cases, const std::function<Duration(const RegisteredCase&)>& expected_duration);

}  // namespace o2lab
