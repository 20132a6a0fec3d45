// SPDX-License-Identifier: GPL-2.0-or-later
// Draws programs in which one death tests many files, locks and directories (lab/docs/dev/fuzzer.md). Each of
// these objects meets the death in another state.
#pragma once

#include "fuzz/program.h"
#include "fuzz/random.h"

namespace o2lab {

/// Only a survivor that does not replay the journal can read stale blocks, or be forgotten by a new master.
inline constexpr int kMinFailoverNodes = 3;

struct FailoverPlan {
  std::set<int> victims;        ///< die at the same time; may be all nodes
  int first = 0;                ///< notices the deaths first, or mounts first if all nodes die; 0: any
  bool victims_return = false;  ///< and work on the objects; they always do if all nodes die
  bool at_once = false;         ///< they mount without waiting for their recovery
  int files = 0, directories = 0;
  int locks = 0;  ///< at most one for each file
};

struct FailoverProgram {
  FuzzProgram program;
  int objects = 0;
  int combinations = 0;  ///< the objects that differ in master, holders, copies, change or waiters
};

FuzzVolume draw_failover_volume(FuzzRandom& random, const std::string& file_system, int nodes);
/// The survivors keep their quorum, unless all nodes die.
FailoverPlan draw_failover_plan(FuzzRandom& random, const FuzzVolume& volume);
FailoverProgram draw_failover_program(FuzzRandom& random, const FuzzVolume& volume, const FailoverPlan& plan);

}  // namespace o2lab
