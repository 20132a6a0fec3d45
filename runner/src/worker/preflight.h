// SPDX-License-Identifier: GPL-2.0-or-later
// Quick checks of the host before a run starts.
#pragma once

#include <string>

#include "base/fd.h"

namespace o2lab {

/// Returns the cause and the remedy if /etc/mtab is missing, as in a chroot without systemd, and otherwise an
/// empty text. Without that file, fsck.ocfs2 reports a healthy volume as damaged.
std::string mtab_error();

/// Throws ErrorKind::environment with a one-line remedy if a required program or /etc/mtab is missing, or if
/// the file system of `results` has less than 256 MiB free. For scale, one case with three nodes has used 40
/// MiB.
void check_host_requirements(const fs::path& results);

}  // namespace o2lab
