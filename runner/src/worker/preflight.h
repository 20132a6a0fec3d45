// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "base/fd.h"

namespace o2lab {

/// Throws an environment error with the remedy in one line if a quick check shows that this host cannot run
/// cases: a program or /etc/mtab is missing, or the file system of `results` has less than 256 MiB free (one
/// case with three nodes has taken 40 MiB).
void require_host(const fs::path& results);

}  // namespace o2lab
