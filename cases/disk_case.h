// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <algorithm>

#include "caseapi/lab.h"

namespace o2lab {

/// Number of heartbeat writes of `node`, begun after `since`, that took at least `least`.
inline int64_t slow_beats(Lab& lab, Node& node, TimePoint since, Duration least, int volume = 0) {
  if (!lab.has_o2cb()) return 0;
  const auto writes = lab.heartbeat_writes_of(node, volume);
  return std::count_if(writes.begin(), writes.end(), [&](const HeartbeatWrite& write) {
    return write.at >= since && write.good() && *write.finished - write.at >= least;
  });
}

/// The longest gap between successful heartbeat writes of `node` that ended after `since`. A hang of the
/// whole disk already holds the read before a write, so the write is late rather than slow.
inline Duration longest_gap(Lab& lab, Node& node, TimePoint since, int volume = 0) {
  Duration longest = Duration::zero();
  for (const HeartbeatGap& gap : heartbeat_gaps(lab.heartbeat_writes_of(node, volume), Duration::zero()))
    if (gap.until && *gap.until >= since) longest = std::max(longest, *gap.until - gap.from);
  return longest;
}

}  // namespace o2lab
