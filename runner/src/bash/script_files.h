// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the files in a script's directory that the script uses, so that they can be copied together with it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"

namespace o2lab {

struct ScriptFile {
  std::string name;         ///< path of the file, relative to the script's directory
  std::string skip_reason;  ///< the reason why the file cannot be copied with the script; empty if it can
  bool sourced = false;     ///< true if the script loads the file with `source`
};

/// Returns the files that `text`, or a file that it sources, refers to: as `$(dirname "$0")/NAME`, through a
/// variable with that directory, or after a `cd` to it. A directory is expanded to its files. The result is
/// sorted by name. `named` are further files, relative to the script's directory.
std::vector<ScriptFile> files_used_by_script(const fs::path& script, std::string_view text,
                                             const std::vector<fs::path>& named = {});

}  // namespace o2lab
