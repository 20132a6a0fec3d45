// SPDX-License-Identifier: GPL-2.0-or-later
// fsck.gfs2 on the host, for the functions of audit.h.
#pragma once

#include <string>

#include "judge/audit.h"

namespace o2lab {

bool is_gfs2_volume(const fs::path& image);

/// What the output of fsck.gfs2 says. Inodes that are unlinked and not freed are no damage: GFS2 frees those
/// of a dead node when it next needs space in their resource group. `crashed`: nodes have not added their
/// counts to the statfs file, so that may be wrong.
VolumeFaults gfs2_faults_in(const std::string& fsck_output, bool crashed);

/// As check_volume().
VolumeFaults check_gfs2_volume(const fs::path& image);
/// Replays the journals of this copy of a volume and returns the damage that is left; empty if there is none.
std::string gfs2_damage_after_replay(const fs::path& copy, Deadline until);

}  // namespace o2lab
