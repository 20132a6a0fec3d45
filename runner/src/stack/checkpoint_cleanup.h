// SPDX-License-Identifier: GPL-2.0-or-later
// Removes the checkpoints that are useless although the cache has room for them.
#pragma once

#include <string>
#include <vector>

#include "cluster/checkpoint.h"

namespace o2lab {

/// Returns the keys of the base checkpoints from which the nodes of `checkpoint` started.
std::vector<std::string> base_keys(const Checkpoint& checkpoint);

/// Removes bases that may be damaged from the cache `dir`, and all checkpoints that have a hard link to one
/// of them. Checkpoints in use are kept.
void remove_bases_and_dependents(const fs::path& dir, const std::vector<std::string>& bases);

/// Returns whether the cache `dir` has checkpoints, and all of them are in the format of an earlier release.
bool has_only_outdated_checkpoints(const fs::path& dir);

/// Removes the checkpoints of earlier releases from the cache `dir`. Those that were used within a day are
/// kept, because another checkout may still run such a release.
void remove_outdated_checkpoints(const fs::path& dir);

}  // namespace o2lab
