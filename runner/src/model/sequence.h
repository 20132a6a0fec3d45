// SPDX-License-Identifier: GPL-2.0-or-later
// The steps of a fault sequence as data, and their text form (lab/docs/dev/fault-sequences.md).
#pragma once

#include <bitset>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/node_numbers.h"
#include "model/timeouts.h"

namespace o2lab::model {

inline constexpr int kMaxNodes = 5;
inline constexpr int kMaxRegions = 4;

/// A set of nodes, which are numbered from 1, or of regions, which are numbered from 0 like their volumes.
using Numbers = std::bitset<kMaxNodes + 1>;
std::set<int> elements_of(Numbers numbers);
inline Numbers only(int number) {
  return Numbers().set(number);
}

enum class Membership { local_heartbeat, global_heartbeat, symlinks };

/// The cluster on which a sequence runs.
struct ClusterShape {
  int nodes = 3;
  int regions = 1;
  Membership membership = Membership::local_heartbeat;
  O2cbTimeouts timeouts = {};
  /// Quorum decides again when a node goes down, and keeps no stale decision. If this is false, the kernel
  /// may behave either way.
  bool has_quorum_fixes = false;
  /// A starting region waits for its own members, and checks the heartbeat mode of the volume. If this is
  /// false, the kernel may behave either way.
  bool has_membership_series = false;
  /// The write timeout starts as soon as a region is steady, a wrong checksum in the own block does not
  /// restart it, and a lost write does not extend it. If this is false, the kernel may behave either way.
  bool has_write_timeout_fixes = false;
  NodeNumbers numbers = {};  ///< their order decides ties, negotiations and who connects

  Numbers all_nodes() const { return {(2ULL << nodes) - 2}; }
  Numbers all_regions() const { return {(1ULL << regions) - 1}; }
};

/// The order is that of the table behind info_of().
enum class Verb {
  disk_hang,
  disk_fail,
  disk_delay,
  disk_stale,
  disk_drop,
  disk_corrupt,
  cut,
  drop,
  delay,
  reset_connections,
  kill,
  panic,
  power_on,
  pause,
  clock,
  clock_drift,
  start,
  stop,
  remove_peer,
  add_peer,
  set_threshold,
  set_idle_timeout,
  set_keepalive_delay,
  link,
  unlink,
  use_region
};

struct VerbInfo {
  /// A `command` needs a guest that is not paused.
  enum class Target { disk, link, power, command };
  enum class Mode { any, disk_heartbeat, symlinks };
  const char* name;
  Target target;
  std::string_view required;  ///< options, and the word PEERS
  std::string_view optional;
  Mode mode = Mode::any;
};
const VerbInfo& info_of(Verb verb);

/// A fault or an administrator's command. Each has no effect on a node whose state does not allow it, so that
/// a sequence stays valid after a race and without any of its actions.
struct Action {
  Verb verb = Verb::kill;
  Numbers nodes = {};
  Numbers peers = {};  ///< the other ends of links, or the nodes that a command is about
  Numbers regions = {};
  Duration at = 0s;      ///< from the start of the step
  Duration length = 0s;  ///< zero for an action that has no end
  Duration by = 0s;      ///< a delay, a step of the clock, or the amount by which a timeout is too long
  int percent = 0;
  bool reads = true, writes = true;
  bool one_way = false;
  bool operator==(const Action&) const = default;
};

/// Actions that overlap in time. All faults of a step end within the step; dead nodes stay dead.
using Step = std::vector<Action>;

/// Returns the lines of a sequence that hold a step, without comments.
std::vector<std::string> step_lines_of(std::string_view sequence);
/// Throws ErrorKind::input with the line, the mistake and the remedy.
Step parse_step(const std::string& line, const ClusterShape& shape);
std::string text_of(const Step& step, const ClusterShape& shape);

}  // namespace o2lab::model
