// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the programs of the cases SharedFiles.*, in which all nodes keep the same few files open.
#pragma once

#include "fuzz/program.h"

namespace o2lab {

/// In each step, one node changes a file or a name, or all nodes change one file at the same time. Then every
/// node checks a sample of the files, while its caches still hold what it has read earlier. All changes are
/// valid on OCFS2 with its default features.
FuzzProgram draw_lockstep_program(const FuzzVolume& volume, int steps, uint64_t seed);

}  // namespace o2lab
