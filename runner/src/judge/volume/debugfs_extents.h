// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the extents of a file, and their units, from the output of debugfs.ocfs2.
#pragma once

#include <cinttypes>
#include <cstdio>
#include <functional>
#include <string>
#include <vector>

#include "base/text/strings.h"

namespace o2lab {

/// Runs a request of debugfs.ocfs2 on the volume, and returns its output.
using DebugfsQuery = std::function<std::string(const std::string& request)>;

/// The sizes of a block and of a cluster, as powers of two. Both are 0 if the superblock cannot be read.
struct VolumeUnits {
  unsigned block_bits = 0, cluster_bits = 0;
};

inline VolumeUnits units_of_volume(const DebugfsQuery& debugfs) {
  for (const std::string& line : split_lines(debugfs("stats -h")))
    if (VolumeUnits out; std::sscanf(line.c_str(), " Block Size Bits: %u Cluster Size Bits: %u",
                                     &out.block_bits, &out.cluster_bits) == 2)
      return out;
  return {};
}

struct ListedExtent {
  uint64_t offset = 0;  ///< in clusters
  uint64_t clusters = 0;
  uint64_t block = 0;
  unsigned flags = 0;
};

/// Returns the leaves of the extent tree in the output of `stat`.
inline std::vector<ListedExtent> extents_of(const std::string& stat) {
  std::vector<ListedExtent> out;
  for (const std::string& line : split_lines(stat))
    // Each line starts with its index, and only a leaf has flags.
    if (ListedExtent one; std::sscanf(line.c_str(), " %*u %" SCNu64 " %" SCNu64 " %" SCNu64 " 0x%x",
                                      &one.offset, &one.clusters, &one.block, &one.flags) == 4)
      out.push_back(one);
  return out;
}

}  // namespace o2lab
