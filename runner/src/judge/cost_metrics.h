// SPDX-License-Identifier: GPL-2.0-or-later
// The metrics that describe the cost of a workload; see lab/docs/suites.md.
#pragma once

#include <array>
#include <map>
#include <string>

namespace o2lab {

/// Values of metrics by key, as in CaseResult::facts.
using MetricValues = std::map<std::string, double>;

struct CostMetric {
  enum class Kind {
    count,    ///< events per operation; independent of the load of the host
    rate,     ///< a timing for which less is worse
    latency,  ///< a timing for which more is worse
  };
  const char* key;    ///< the key in CaseResult::facts
  const char* label;  ///< the text that follows a value in reports
  Kind kind;
  /// A smaller absolute change is ignored, because a few events would exceed any percentage of a value near
  /// 0.
  double min_change;
};

inline constexpr CostMetric kDiskWritesPerOp{"disk_writes_per_op", "disk writes per operation",
                                             CostMetric::Kind::count, 0.1};
inline constexpr CostMetric kDiskFlushesPerOp{"disk_flushes_per_op", "disk flushes per operation",
                                              CostMetric::Kind::count, 0.1};
inline constexpr CostMetric kMessagesPerOp{"messages_per_op", "cluster messages per operation",
                                           CostMetric::Kind::count, 0.1};
inline constexpr CostMetric kOpsPerSecond{"ops_per_second", "operations per second", CostMetric::Kind::rate,
                                          0};
inline constexpr CostMetric kLongestStall{"longest_stall_ms", "ms for the slowest operation",
                                          CostMetric::Kind::latency, 50};
inline constexpr std::array kCostMetrics{kDiskWritesPerOp, kDiskFlushesPerOp, kMessagesPerOp, kOpsPerSecond,
                                         kLongestStall};

}  // namespace o2lab
