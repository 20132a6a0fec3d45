// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a fault sequence on the nodes of a case, and judges each step by the model of o2cb
// (lab/docs/dev/fault-sequences.md).
#pragma once

#include <string_view>

#include "caseapi/lab.h"

namespace o2lab {

/// Implements `fault sequence`. Throws ErrorKind::check if the nodes disagree with the model.
void run_requested_fault_sequence(Lab& lab, std::string_view sequence);

/// The body of a case with a fixed sequence. `--schedule` replaces the sequence, and a failure is minimised.
void run_fault_sequence(Lab& lab, std::string_view sequence);
/// The same with a sequence that is drawn from the seed of the run.
void run_random_fault_sequence(Lab& lab, int fault_steps);

}  // namespace o2lab
