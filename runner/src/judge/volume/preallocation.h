// SPDX-License-Identifier: GPL-2.0-or-later
// fsck.ocfs2 takes space that fallocate(FALLOC_FL_KEEP_SIZE) has reserved past EOF for data, and reports a
// wrong file size. These functions tell such a report from data past EOF.
#pragma once

#include <cstdint>
#include <string>

#include "judge/volume/debugfs_extents.h"

namespace o2lab {

/// Makes all later checks of volumes in this process accept unwritten extents past EOF. They are damage by
/// default, because a failed write can leave them too.
void accept_preallocation_past_eof();

/// Removes the lines that accept_preallocation_past_eof() accepts from the output of fsck.ocfs2.
std::string without_accepted_preallocation(const std::string& fsck_output, const DebugfsQuery& debugfs);

/// True if the output of debugfs.ocfs2's `stat` has extents past EOF, and all of them are unwritten.
bool has_only_unwritten_extents_past_eof(const std::string& stat, uint64_t size, unsigned cluster_bits);

}  // namespace o2lab
