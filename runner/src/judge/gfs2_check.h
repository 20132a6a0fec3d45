// SPDX-License-Identifier: GPL-2.0-or-later
// fsck.gfs2 on the host, for the functions of audit.h.
#pragma once

#include <string>

#include "judge/audit.h"

namespace o2lab {

bool is_gfs2_volume(const fs::path& image);

/// What the output of fsck.gfs2 says. GFS2 frees the deleted files of a dead node only when it next needs
/// their space, and fsck takes their blocks for leaked. So leaked blocks and the counts that follow from them
/// are no damage up to the `unlinked_blocks` that such inodes own (VolumeFaults::orphans), or on a volume
/// that has `crashed`.
/// VolumeFaults::left_by_death names wrong sums for df (cases/bugs/df-wrong-after-replay), and blocks that
/// are marked as inodes and hold none: GFS2 allocates and writes an inode in two transactions.
VolumeFaults gfs2_faults_in(const std::string& fsck_output, bool crashed, uint64_t unlinked_blocks = 0);

/// As check_volume().
VolumeFaults check_gfs2_volume(const fs::path& image);
/// Replays the journals of this copy of a volume and returns the damage that is left; empty if there is none.
std::string gfs2_damage_after_replay(const fs::path& copy, Deadline until);

}  // namespace o2lab
