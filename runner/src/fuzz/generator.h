// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the operations of a random program.
#pragma once

#include "fuzz/program_style.h"

namespace o2lab {

std::vector<FuzzOperation> draw_fuzz_program(FuzzRandom& random, const FuzzVolume& volume,
                                             const FuzzMix& mix);

}  // namespace o2lab
