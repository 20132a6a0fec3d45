// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the fault schedule that `o2lab run --schedule` replays.
#pragma once

#include "base/fd.h"
#include "fault/schedule.h"

namespace o2lab {

/// Reads the schedule.json of a case, which lists the injected faults. Throws ErrorKind::input, with the file
/// name, if the file is invalid.
Schedule read_fault_schedule(const fs::path& file);

}  // namespace o2lab
