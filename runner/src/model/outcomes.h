// SPDX-License-Identifier: GPL-2.0-or-later
// The set of outcomes that simulations of one step have had, and its comparison with a real outcome.
#pragma once

#include "model/observation.h"

namespace o2lab::model {

/// A decision of a node that the model does not allow, or one that it requires and that is missing.
struct Disagreement {
  Subject subject;
  Duration at = 0s;
  std::string text;
  Duration missed_by =
      0s;  ///< how far an event lies outside its tolerated times; zero if that is not the fault
};

class Outcomes {
 public:
  struct Range {
    Duration earliest = 0s, latest = 0s;
  };
  /// Each possible list of values of a subject, with the time range of each value.
  using Alternatives = std::map<std::vector<int>, std::vector<Range>>;

  /// Adds the outcome of a simulation that has run for `length`.
  void add(const Tracks& tracks, Duration length);
  bool empty() const { return simulations_ == 0; }
  Alternatives alternatives(const Subject& subject) const;
  /// Returns each possible set of nodes that run at the end.
  const std::set<std::set<int>>& survivors() const { return survivors_; }
  /// Returns the time after which no node decides anything more.
  Duration settled_at() const { return settled_at_; }
  /// Returns the disagreements in the order of time, but fences first and log messages last.
  std::vector<Disagreement> disagreements_with(const Tracks& real) const;

 private:
  struct Entry {
    int simulations = 0;
    Alternatives alternatives;
  };
  std::map<Subject, Entry> subjects_;
  std::set<std::set<int>> survivors_;
  Duration settled_at_ = 0s;
  int simulations_ = 0;
};

}  // namespace o2lab::model
