// SPDX-License-Identifier: GPL-2.0-or-later
// Runs fsck.gfs2 on the host and interprets its output, for the functions of audits/audit_checks.h.
#pragma once

#include <string>

#include "judge/audits/audit_checks.h"

namespace o2lab {

/// The last line of damage that a crash during a create can explain. The records of bugs match it.
inline constexpr const char* kDamageOfOneNamelessInode = "all damage can belong to one inode without a name";

bool is_gfs2_volume(const fs::path& image);

/// Parses the output of fsck.gfs2.
/// GFS2 frees the deleted files of a dead node only when it next needs their space, and fsck reports their
/// blocks as leaked. Leaked blocks and the resulting wrong counts are therefore tolerated on a volume that
/// has `crashed`, and otherwise up to the `unlinked_blocks` that such inodes own (see
/// VolumeCheckResult::orphans). VolumeCheckResult::crash_inconsistencies reports wrong statfs counters
/// (cases/bugs/df-wrong-after-replay), and blocks that are marked as inodes but hold none. The latter occur
/// because GFS2 allocates and writes an inode in two transactions.
VolumeCheckResult parse_fsck_gfs2_output(const std::string& fsck_output, bool crashed,
                                         uint64_t unlinked_blocks = 0);

/// Runs fsck.gfs2 on the host, read-only, on the disk image of an unmounted GFS2 volume.
VolumeCheckResult check_gfs2_volume(const fs::path& image);
/// Replays the journals of this copy of a volume and returns the damage that is left; empty if there is none.
std::string gfs2_damage_after_replay(const fs::path& copy, Deadline until);

}  // namespace o2lab
