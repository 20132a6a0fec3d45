// SPDX-License-Identifier: GPL-2.0-or-later
// Builds what nodes boot, by the scripts that `make kernel` and `make image` use. If nothing has changed
// since the last build, this takes about a second and prints nothing.
#pragma once

#include <cstdio>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// `kernel`: FLAVOUR, FLAVOUR@NAME or debian as for `make kernel`. KERNEL_SRC and SERIES apply as there.
/// Throws as run_build_script().
void build_kernel(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                  std::FILE* progress);
/// `image`: the name of an images/NAME.packages. RELEASE applies as for `make image`.
void build_image(const fs::path& repository, const std::string& image, const StopFd& stop,
                 std::FILE* progress);

}  // namespace o2lab
