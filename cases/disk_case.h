// SPDX-License-Identifier: GPL-2.0-or-later
// Measurements of a node's heartbeat writes, which show whether a disk fault has affected the heartbeat.
#pragma once

#include <algorithm>

#include "caseapi/lab.h"

namespace o2lab {

/// Returns the number of successful heartbeat writes of `node` that began after `since` and took
/// `min_latency` or longer.
inline int64_t count_slow_heartbeats(Lab& lab, Node& node, TimePoint since, Duration min_latency,
                                     int volume = 0) {
  if (!lab.has_o2cb()) return 0;
  const auto writes = lab.heartbeat_writes_of(node, volume);
  return std::count_if(writes.begin(), writes.end(), [&](const HeartbeatWrite& write) {
    return write.at >= since && write.good() && *write.finished - write.at >= min_latency;
  });
}

/// Returns the longest gap between successful heartbeat writes of `node`, among the gaps that ended after
/// `since`. A hang of the whole disk blocks the read that precedes each heartbeat write, so such a hang shows
/// as a gap and not as a slow write.
inline Duration longest_heartbeat_gap(Lab& lab, Node& node, TimePoint since, int volume = 0) {
  Duration longest = Duration::zero();
  for (const HeartbeatGap& gap : heartbeat_gaps(lab.heartbeat_writes_of(node, volume), Duration::zero()))
    if (gap.until && *gap.until >= since) longest = std::max(longest, *gap.until - gap.from);
  return longest;
}

// Names in earlier releases, which existing cases may use.
inline int64_t slow_beats(Lab& lab, Node& node, TimePoint since, Duration min_latency, int volume = 0) {
  return count_slow_heartbeats(lab, node, since, min_latency, volume);
}
/// Name in earlier releases.
inline Duration longest_gap(Lab& lab, Node& node, TimePoint since, int volume = 0) {
  return longest_heartbeat_gap(lab, node, since, volume);
}

}  // namespace o2lab
