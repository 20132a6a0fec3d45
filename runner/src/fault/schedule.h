// SPDX-License-Identifier: GPL-2.0-or-later
// Random, reproducible sequences of faults for stress cases, and the minimisation of a failing sequence.
#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/node_numbers.h"

namespace o2lab {

/// A fault that must kill the node that it hits, and no other.
enum class FatalFault {
  power_cut,  ///< the host kills the node's QEMU process
  crash,      ///< the node panics through SysRq
  disk_hang,  ///< all disk requests of the node hang until the node fences itself
  isolation,  ///< the node is cut off from the network until it fences itself
};

/// A fault that must not kill any node, because its effect stays well below every cluster timeout.
enum class TolerableFault {
  slow_disk,    ///< disk requests of the node are delayed
  late_frames,  ///< frames from the node are delayed, with jitter
  lost_frames,  ///< some frames from the node are lost, duplicated or reordered
  short_pause,  ///< the node is paused for a moment
  clock_step,   ///< the wall clock of the node jumps
};

/// Aliases for the type names of earlier releases, which existing cases may use.
using Blow = FatalFault;
using Nuisance = TolerableFault;

const char* name_of(FatalFault fault);
const char* name_of(TolerableFault fault);

/// One round of a fault schedule: a set of faults that is injected into a healthy cluster, which must then
/// recover.
struct ScheduleRound {
  /// A tolerable fault and the node that it affects.
  struct Trouble {
    TolerableFault what = TolerableFault::slow_disk;
    int node = 0;
    bool operator==(const Trouble&) const = default;
  };
  /// Time from injecting the tolerable faults to injecting the fatal fault, or to the end of a round that has
  /// no fatal fault.
  Duration lead = Duration::zero();
  std::vector<Trouble> troubles;   ///< tolerable faults, in force until the round ends
  std::optional<FatalFault> blow;  ///< the fatal fault of this round, if any
  int victim = 0;  ///< number of the node that the fatal fault hits; 0 if there is no fatal fault
  bool operator==(const ScheduleRound&) const = default;
};

/// A random schedule of faults that the cluster must survive: at most one node is down at a time, and it is
/// back before the next round. The same seed, nodes and rounds give the same schedule on every machine.
struct Schedule {
  uint64_t seed = 0;
  int nodes = 0;
  std::vector<ScheduleRound> rounds;
  /// The steps of a fault sequence (lab/docs/dev/fault-sequences.md), for the cases that run one instead of
  /// rounds.
  std::vector<std::string> steps = {};
  bool operator==(const Schedule&) const = default;
};

/// Generates a schedule with at least one fatal fault. `nodes` must be at least 2 and `rounds` at least 1.
/// With two nodes an isolation always kills node 2, as quorum decides (o2quo_make_decision() in
/// fs/ocfs2/cluster/quorum.c).
Schedule make_schedule(uint64_t seed, int nodes, int rounds, const NodeNumbers& numbers = {});

/// Describes the faults of a round in one line, for messages.
std::string describe(const ScheduleRound& round);

nlohmann::json to_json(const Schedule& schedule);
/// Parses a fault schedule. Throws ErrorKind::input with the name of a field that is missing or out of range.
Schedule schedule_from_json(const nlohmann::json& json);

/// Searches for a smaller schedule that still fails, by dropping rounds (halves first), then tolerable
/// faults, then fatal faults; or by dropping steps, then their actions. Calls `fails` at most `budget` times,
/// and keeps a reduction only if it still fails.
Schedule shrink(Schedule failing, int budget, const std::function<bool(const Schedule&)>& fails);

}  // namespace o2lab
