// SPDX-License-Identifier: GPL-2.0-or-later
// The decisions of o2cb that can be observed, in one form for real and for simulated nodes.
#pragma once

#include <map>

#include "model/log_messages.h"
#include "model/step_plan.h"

namespace o2lab::model {

/// The comments give the meaning of Observation::value.
enum class Topic {
  fence,          ///< FenceCause
  member,         ///< 1 if the peer is declared alive, 0 if dead
  connection,     ///< Connection
  quorum_kept,    ///< quorum_value()
  write_timeout,  ///< 1; only with global heartbeat, where a node can survive the timeout
  start,          ///< 1 if the heartbeat has become steady, 0 if its start has failed
  setting,        ///< 1 if the kernel has accepted a timeout, else 0
  log,            ///< 1; Subject::peer is the LogMessage
  // The state in debugfs at the end of a step.
  live_nodes,       ///< Numbers
  connected_nodes,  ///< Numbers
  quorum_regions,   ///< their count
  failed_regions,   ///< their count
};
enum FenceCause { kByQuorum, kByDiskTimeout, kByOwnLink };
enum Connection { kClosed, kConnected, kIdle };
inline int quorum_value(int connected, int heartbeating) {
  return connected * 256 + heartbeating;
}

inline constexpr int kAnyRegion = -1;

/// One question that one node decides, such as whether node 2 is alive in region 0.
struct Subject {
  Topic topic = Topic::fence;
  int node = 0;
  int peer = 0;
  int region = kAnyRegion;
  auto operator<=>(const Subject&) const = default;  // NOLINT(modernize-use-nullptr): false positive

  bool is_final_state() const { return topic >= Topic::live_nodes; }
  bool has_deadline() const {
    return !is_final_state() && (topic != Topic::log || kLogMessages.at(peer).compared > 0);
  }
};

struct Observation {
  Subject subject;
  int value = 0;
  Duration at = 0s;  ///< from the start of the step
};

/// Returns a sentence such as "node1 declares node2 dead in region 0".
std::string describe(const Subject& subject, int value);

/// The observations about one subject, oldest first.
struct Track {
  std::vector<int> values;
  std::vector<Duration> times;
};
using Tracks = std::map<Subject, Track>;

inline constexpr Duration kMinStateLength = 1s;

/// Groups observations by subject. States of connections and quorum that last under kMinStateLength are
/// dropped, because they depend on the order of kernel threads.
Tracks tracks_of(const std::vector<Observation>& observations);

/// The times at which heartbeats began, by node and region.
using HeartbeatTimes = std::map<std::pair<int, int>, std::vector<Duration>>;

/// What the lab did and saw in one step.
struct StepRecord {
  std::vector<Change> changes = {};
  Duration length = 0s;
  HeartbeatTimes heartbeats = {};
  std::vector<Observation> observations = {};
};

}  // namespace o2lab::model
