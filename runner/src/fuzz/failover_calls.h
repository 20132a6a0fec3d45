// SPDX-License-Identifier: GPL-2.0-or-later
// Turns a failover program into calls (lab/docs/dev/fuzzer.md). Such a program has numbered directories, its
// survivors keep their files open across a death, and their calls wait across it.
#pragma once

#include <set>

#include "fuzz/calls.h"

namespace o2lab {

/// Implements expand_program() for a failover program. The last calls check every file on every node that has
/// the volume mounted. A dead node that the program does not use again stays down.
std::vector<FuzzCall> expand_failover_program(const std::vector<FuzzOperation>& operations,
                                              const FuzzVolume& volume, int64_t program_number);

/// Returns the nodes that die together, from a kill or another step of their failover.
std::set<int> victims_of(const FuzzOperation& step);

}  // namespace o2lab
