// SPDX-License-Identifier: GPL-2.0-or-later
// Locates the library that makes QEMU use the lab clock.
#pragma once

#include "base/fd.h"

namespace o2lab {

/// Returns the path of the library that QEMU preloads (runner/qemu-clock/). Throws ErrorKind::environment if
/// the library is not in the directory of the program.
fs::path clock_library();

/// Returns a path of `library` that is valid in LD_PRELOAD, which has no quoting. If necessary, that is a new
/// symbolic link in `dir`.
fs::path preloadable_path(const fs::path& library, const fs::path& dir);

}  // namespace o2lab
