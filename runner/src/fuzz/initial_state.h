// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the operations that put a file into one of the states for which a file system has separate code:
// sparse, unwritten, shared, fragmented, with space past EOF, or with xattrs. Random operations on empty
// files rarely combine two of these within one program.
#pragma once

#include "fuzz/program_style.h"

namespace o2lab {

/// Returns operations of node 1 on `file`. The files with lower numbers exist already. The caller chooses the
/// bytes to write.
std::vector<FuzzOperation> draw_initial_state(FuzzRandom& random, const FuzzVolume& volume,
                                              const FuzzMix& mix, const FuzzProgramStyle& style, int file);

}  // namespace o2lab
