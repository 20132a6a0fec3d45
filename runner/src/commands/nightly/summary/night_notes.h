// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the results of one configuration into the lines of the report.
#pragma once

#include "commands/nightly/summary/night_summary.h"

namespace o2lab {

/// Also updates the configuration's history and its entry in the matrix. Returns whether an item has a
/// verdict.
bool add_notes_of_configuration(const Night& night, const Configuration& row, Investigations& investigations,
                                NightSummary& summary);

}  // namespace o2lab
