// SPDX-License-Identifier: GPL-2.0-or-later
// Records the git commit from which a kernel was built. The commit is not in build.json, because one cached
// build can belong to several commits: `git commit` changes no file.
#pragma once

#include <string>

#include "base/fd.h"

namespace o2lab {

/// Marks a commit whose tracked files were edited.
inline constexpr const char* kDirtySuffix = "-dirty";

/// Stores the current commit of the source tree in the directory of a build that is up to date.
void record_source_commit(const fs::path& kernel_dir);
/// Returns the stored commit; empty if the source is not a git tree.
std::string source_commit_of(const fs::path& kernel_dir);

}  // namespace o2lab
