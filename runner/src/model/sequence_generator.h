// SPDX-License-Identifier: GPL-2.0-or-later
// Draws random fault sequences.
#pragma once

#include <cstdint>

#include "model/sequence.h"

namespace o2lab::model {

/// Returns `fault_steps` steps with faults, and between them the steps that bring nodes back. The result does
/// not depend on the kernel, so that two kernels can be compared.
std::vector<std::string> draw_sequence(uint64_t seed, ClusterShape shape, int fault_steps);

}  // namespace o2lab::model
