// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "worker/run_options.h"

namespace o2lab {

/// True if an argument of `o2lab repro` names a bundle and not a bug: it ends in .tar.zst, is a path, or is a
/// folder with MANIFEST.json.
bool is_bundle(const std::string& argument);

/// Runs the case of a bundle (worker/bundle.h; the archive or the extracted folder) with the kernel, image,
/// topology, seed and schedule of the bundle, at most `most` times, and prints whether it failed in
/// the same way. Returns 0 if it did, 1 if not, 3 if the host could not carry the run, and 130 if
/// interrupted. Throws an input error if it is no bundle, has changed since it was written, or lacks
/// something that a run needs. Sets O2LAB_ROOT.
int repro_bundle(const fs::path& bundle, const RunOptions& options, int most, const StopFd& stop);

}  // namespace o2lab
