// SPDX-License-Identifier: GPL-2.0-or-later
// fsck.ocfs2 counts a file once, even if it refers to a cluster twice (cases/bugs/fsck-aborts-after-dedupe).
// A reference that the kernel has leaked gives the same report, so only the extents can tell the two apart.
#pragma once

#include <string>

#include "judge/volume/debugfs_extents.h"

namespace o2lab {

/// Removes the report of a wrong refcount from the output of fsck.ocfs2 if the files have exactly that many
/// references, and appends a line that says so. fsck has stopped counting there, so its later reports of
/// unused clusters are removed too. They may include real leaks: the volume must not be taken for clean.
std::string without_miscounted_references(const std::string& fsck_output, const DebugfsQuery& debugfs);

}  // namespace o2lab
