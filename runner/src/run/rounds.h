// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// The order in which labs take a list of cases, round after round. Most labs take the longest case, so that
/// no long case starts when everything else is done; a third take the shortest. Long cases mostly wait, while
/// short ones keep a core busy: with one kind at a time, the host would first be idle and later overloaded.
class Rounds {
 public:
  using Cases = std::vector<const RegisteredCase*>;
  using Fits = std::function<bool(const Cases& running, const RegisteredCase&)>;
  /// Each function may be empty.
  struct Options {
    int labs = 1;
    unsigned rounds = 1;
    /// Duration of a case, zero if unknown. Cases of unknown duration come first; of these, the ones marked
    /// as long, then those with more nodes.
    std::function<Duration(const RegisteredCase&)> expected = {};
    /// True if the case may start beside the running ones. Others overtake it meanwhile.
    Fits fits = {};
    /// True if enough is known about the case, so that it need not run again.
    std::function<bool(const RegisteredCase&)> answered = {};
    /// True if that round of the case, from 0, has a result from before.
    std::function<bool(const RegisteredCase&, unsigned round)> kept = {};
  };
  struct Turn {
    const RegisteredCase* one;
    unsigned round;  ///< from 0
  };

  Rounds(Cases cases, Options options) : options_(std::move(options)), cases_(std::move(cases)) {}

  /// Returns what a free lab runs next; nothing if all has begun, or nothing fits now.
  std::optional<Turn> next();
  /// Takes the end of a turn of this case, and how long that took.
  void ended(const std::string& test, unsigned round, Duration took);
  /// Begins no further round.
  void stop() { options_.rounds = begun_; }

  /// Estimates the remaining time from the durations of cases in this and earlier runs; empty if none is
  /// known.
  std::optional<Duration> time_left() const;

 private:
  struct Running {
    Turn turn;
    TimePoint since;
    bool is_short;
  };
  void refill();
  Duration length(const RegisteredCase* one) const;
  bool is_kept(const RegisteredCase* one, unsigned round) const {
    return options_.kept && options_.kept(*one, round);
  }
  /// Average number of labs that were running a case so far; less than `labs` if the host cannot carry more.
  double labs_at_work() const;

  Options options_;
  const Cases cases_;
  Cases waiting_;  ///< of the last round that has begun, longest first
  unsigned begun_ = 0;
  std::vector<Running> running_;
  std::map<const RegisteredCase*, Duration> took_;  ///< last duration in this run
  std::optional<TimePoint> began_;                  ///< start of the first turn
  Duration worked_{};                               ///< time that all labs spent on ended turns
};

}  // namespace o2lab
