// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/point_queue.h"

namespace o2lab {

bool PointQueue::leaves_nodes_alive(const SweepPoint& point) const {
  return point.disturbance != Disturbance::kill && state_.repeatable_scenarios.contains(point.scenario);
}

std::vector<size_t> PointQueue::take_batch() {
  if (waiting_.empty()) return {};
  const Waiting first = waiting_.front();
  waiting_.pop_front();
  std::vector<size_t> out{first.point};
  const SweepPoint& leader = state_.points[first.point];
  if (first.position == Position::alone || !leaves_nodes_alive(leader)) return out;
  // In a few functions, only the first parks are promising, and a full batch would delay those of the other
  // scenarios.
  constexpr size_t kParksOfLookahead = 32;
  size_t lookahead = state_.settings.functions.empty() ? waiting_.size() : kParksOfLookahead;
  for (auto next = waiting_.begin(); next != waiting_.end() && out.size() < kMaxBatchSize && lookahead > 0;) {
    const SweepPoint& point = state_.points[next->point];
    if (point.disturbance == Disturbance::park) --lookahead;
    if (next->position != Position::any || point.scenario != leader.scenario ||
        point.disturbance != leader.disturbance) {
      ++next;
      continue;
    }
    out.push_back(next->point);
    next = waiting_.erase(next);
  }
  return out;
}

}  // namespace o2lab
