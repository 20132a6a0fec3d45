// SPDX-License-Identifier: GPL-2.0-or-later
// Groups the points of a sweep into batches, each of which runs on one cluster. Restoring and auditing a
// cluster costs several times as much as a point in which no node dies.
#pragma once

#include <list>

#include "sweep/sweep_state.h"

namespace o2lab {

/// The points are indexes into SweepState::points.
class PointQueue {
 public:
  static constexpr size_t kMaxBatchSize = 16;
  enum class Position {
    any,
    first,  ///< in its batch, because a used cluster may take another course
    alone,
  };

  explicit PointQueue(const SweepState& state) : state_(state) {}
  void push_back(size_t point, Position position = Position::any) { waiting_.push_back({point, position}); }
  void push_front(size_t point, Position position = Position::any) { waiting_.push_front({point, position}); }
  void clear() { waiting_.clear(); }
  /// Returns the first point, and the next ones of its scenario that may follow it. Empty at the end.
  std::vector<size_t> take_batch();

 private:
  struct Waiting {
    size_t point;
    Position position;
  };
  bool leaves_nodes_alive(const SweepPoint& point) const;

  const SweepState& state_;
  std::list<Waiting> waiting_;
};

}  // namespace o2lab
