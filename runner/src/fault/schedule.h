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

namespace o2lab {

/// A fault that must kill the node that it hits, and no other.
enum class FatalFault {
  power_cut,  ///< the host kills its QEMU
  crash,      ///< it panics by SysRq
  disk_hang,  ///< its path to every volume hangs until it fences itself
  isolation,  ///< all frames between it and the others are dropped until it fences itself
};

/// A fault that must kill no node: it stays well below every timeout.
enum class TolerableFault {
  slow_disk,    ///< requests of the node are delayed
  late_frames,  ///< frames from the node are delayed, with jitter
  lost_frames,  ///< some frames from the node are lost, duplicated or reordered
  short_pause,  ///< the node is paused for a moment
  clock_step,   ///< its wall clock jumps
};

/// Names in earlier releases.
using Blow = FatalFault;
using Nuisance = TolerableFault;

const char* name_of(FatalFault fault);
const char* name_of(TolerableFault fault);

/// The faults between one steady state of the cluster and the next.
struct ScheduleRound {
  /// A tolerable fault and the node that it affects.
  struct Trouble {
    TolerableFault what = TolerableFault::slow_disk;
    int node = 0;
    bool operator==(const Trouble&) const = default;
  };
  Duration lead = Duration::zero();  ///< time from the tolerable faults to the fatal fault or the round's end
  std::vector<Trouble> troubles;     ///< tolerable faults, in force until the round ends
  std::optional<FatalFault> blow;    ///< the fatal fault of this round, if any
  int victim = 0;                    ///< target of the fatal fault; 0 if there is none
  bool operator==(const ScheduleRound&) const = default;
};

/// A random schedule of faults that the cluster must survive: at most one node is down at a time, and it is
/// back before the next round. The same seed, nodes and rounds give the same schedule on every machine.
struct Schedule {
  uint64_t seed = 0;
  int nodes = 0;
  std::vector<ScheduleRound> rounds;
  bool operator==(const Schedule&) const = default;
};

/// Generates a schedule with at least one fatal fault. `nodes` must be at least 2 and `rounds` at least 1.
/// With two nodes an isolation always kills node 2, as quorum decides (o2quo_make_decision() in
/// fs/ocfs2/cluster/quorum.c).
Schedule make_schedule(uint64_t seed, int nodes, int rounds);

/// A round in one line, for messages.
std::string describe(const ScheduleRound& round);

nlohmann::json to_json(const Schedule& schedule);
/// Throws an input error that names the field that is missing or out of range.
Schedule schedule_from_json(const nlohmann::json& json);

/// Searches for a smaller schedule that still fails, by dropping rounds (halves first), then tolerable
/// faults, then fatal faults. Calls `fails` at most `budget` times, and keeps a reduction only if it still
/// fails.
Schedule shrink(Schedule failing, int budget, const std::function<bool(const Schedule&)>& fails);

}  // namespace o2lab
