// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the files beside a script that it uses, so that they can go wherever the script is copied.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"

namespace o2lab {

struct ScriptFile {
  std::string name;      ///< relative to the folder of the script
  std::string missing;   ///< why the file cannot go with the script; empty if it can
  bool sourced = false;  ///< the script reads it with `source`
};

/// Returns the files that `text`, or a file that it sources, names as `$(dirname "$0")/NAME`, through a
/// variable with that folder, or after `cd` to it. A folder stands for its files. Sorted by name.
std::vector<ScriptFile> files_beside(const fs::path& script, std::string_view text);

}  // namespace o2lab
