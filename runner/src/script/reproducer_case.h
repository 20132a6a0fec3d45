// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a reproducer (reproducer/reproducer_file.h) as a case. lab/docs/case-steps.md describes the
// settings and the verdicts.
#pragma once

#include "base/fd.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// Reads a reproducer and builds its CaseSpec from the comments at its top, which may have the settings of a
/// script. Does not compile the program. Throws ErrorKind::input if the file or a setting is invalid.
CaseSpec load_reproducer(const fs::path& file);

/// If `file` is a reproducer, compiles it or finds its tools, so that errors appear before a node boots.
void require_runnable_reproducer(const fs::path& file);

/// The body of the case. Throws CaseSkipped if the program has not reached any file system.
void run_reproducer(Lab& lab);

}  // namespace o2lab
