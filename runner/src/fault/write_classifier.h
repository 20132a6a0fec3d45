// SPDX-License-Identifier: GPL-2.0-or-later
// Tells which structure of OCFS2 or GFS2 a disk write changes.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"
#include "disk/watched_write.h"

namespace o2lab {

inline constexpr const char* kWriteClasses[] = {"journal",   "commit", "slot-map",
                                                "allocator", "inode",  "data"};

/// A part of the disk whose blocks have no signature, or are copies of other blocks.
struct DiskArea {
  uint64_t begin = 0, end = 0;
  std::string write_class;  ///< empty for the heartbeat
};

/// Returns the journals, the slot map and the heartbeat area of an OCFS2 volume that starts at the byte
/// `offset` of its disk. Throws ErrorKind::input if `image` is no such volume.
std::vector<DiskArea> read_ocfs2_areas(const fs::path& image, uint64_t offset);

/// Returns the class of the first block of a write, or an empty string for a heartbeat.
std::string classify_write(const WatchedWrite& write, const std::vector<DiskArea>& areas);

}  // namespace o2lab
