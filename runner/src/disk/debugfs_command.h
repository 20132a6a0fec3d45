// SPDX-License-Identifier: GPL-2.0-or-later
// Builds the commands that run debugfs.ocfs2 on a disk image of the host.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// `script` is for sh, and gets the image as $0. debugfs.ocfs2 splits the path of its device at spaces, so
/// the script runs in the directory of the image.
inline std::vector<std::string> debugfs_command(const fs::path& image, const std::string& script) {
  return {"env", "-C",   fs::absolute(image).parent_path(), "sh",
          "-c",  script, "./" + image.filename().native()};
}

}  // namespace o2lab
