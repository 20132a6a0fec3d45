// SPDX-License-Identifier: GPL-2.0-or-later
// Regenerates the reports of a stored run, for `o2lab report` and for the results of a remote host.
#pragma once

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

/// Regenerates the reports of a stored run. Also rechecks the measured times against their bounds, compares
/// the run with this host's history, and adds the run to that history. Throws ErrorKind::input if `run_dir`
/// is not a run directory.
RunResult regenerate_reports(const fs::path& run_dir);

}  // namespace o2lab
