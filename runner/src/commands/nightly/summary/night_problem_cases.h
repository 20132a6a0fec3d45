// SPDX-License-Identifier: GPL-2.0-or-later
// Presents the problems of a night as cases, because a CI system that reads junit.xml shows nothing else.
#pragma once

#include "commands/nightly/summary/night_summary.h"
#include "report/merge/merge.h"

namespace o2lab {

/// Adds the case Configuration.NAME for each configuration with a problem, such as a failed build. Its
/// messages are those of the nightly report, and it links to the log of the builds.
void add_problem_cases(MergedRun& merged, const Night& night, const NightSummary& summary);

}  // namespace o2lab
