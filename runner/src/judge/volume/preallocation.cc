// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/volume/preallocation.h"

#include <fmt/format.h>

#include <cinttypes>
#include <cstdio>

#include "base/text/strings.h"

namespace o2lab {

namespace {

bool is_preallocation_accepted = false;

}  // namespace

void accept_preallocation_past_eof() {
  is_preallocation_accepted = true;
}

bool has_only_unwritten_extents_past_eof(const std::string& stat, uint64_t size, unsigned cluster_bits) {
  constexpr unsigned kUnwritten = 1;  // OCFS2_EXT_UNWRITTEN
  const uint64_t clusters_of_size = (size + (1ULL << cluster_bits) - 1) >> cluster_bits;
  bool has_extent_past_eof = false;
  for (const ListedExtent& extent : extents_of(stat)) {
    if (extent.offset + extent.clusters <= clusters_of_size) continue;
    if ((extent.flags & kUnwritten) == 0) return false;
    has_extent_past_eof = true;
  }
  return has_extent_past_eof;
}

std::string without_accepted_preallocation(const std::string& fsck_output, const DebugfsQuery& debugfs) {
  if (!is_preallocation_accepted || !contains(fsck_output, "[INODE_SPARSE_SIZE]")) return fsck_output;
  const unsigned cluster_bits = units_of_volume(debugfs).cluster_bits;
  std::string out;
  for (const std::string& line : split_lines(fsck_output)) {
    uint64_t inode = 0, size = 0;
    const bool is_accepted =
        cluster_bits > 0 &&
        std::sscanf(line.c_str(), "[INODE_SPARSE_SIZE] Inode %" SCNu64 " has a size of %" SCNu64, &inode,
                    &size) == 2 &&
        has_only_unwritten_extents_past_eof(debugfs(fmt::format("stat <{}>", inode)), size, cluster_bits);
    if (!is_accepted) out += line + "\n";
  }
  return out;
}

}  // namespace o2lab
