// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/volume/miscounted_references.h"

#include <fmt/format.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/text/strings.h"

namespace o2lab {

namespace {

/// fsck's report that `length` clusters from `first` on have `refcount`, but belong to `files` files.
struct WrongRefcount {
  uint64_t first = 0, length = 0, refcount = 0, files = 0;
};

std::optional<WrongRefcount> wrong_refcount_of(const std::string& line) {
  WrongRefcount out;
  if (std::sscanf(line.c_str(),
                  "[REFCOUNT_COUNT_INVALID] clusters %" SCNu64 " with len %" SCNu64 " have %" SCNu64
                  " refcount while there are %" SCNu64,
                  &out.first, &out.length, &out.refcount, &out.files) != 4)
    return std::nullopt;
  return out;
}

/// Returns the inodes of the regular files that are not empty. Orphans are below the system directory.
std::set<uint64_t> files_of_volume(const DebugfsQuery& debugfs) {
  std::set<uint64_t> files, directories;
  for (std::vector<std::string> unlisted{"/", "//"}; !unlisted.empty();) {
    const std::string listing = debugfs("ls -l " + unlisted.back());
    unlisted.pop_back();
    for (const std::string& line : split_lines(listing)) {
      uint64_t inode = 0, size = 0;
      char type = 0;
      // The columns are inode, mode, links, owner, group and size.
      if (std::sscanf(line.c_str(), "%" SCNu64 " %c%*s %*u %*u %*u %" SCNu64, &inode, &type, &size) != 3)
        continue;
      if (type == 'd' && directories.insert(inode).second) unlisted.push_back(fmt::format("<{}>", inode));
      if (type == '-' && size > 0) files.insert(inode);
    }
  }
  return files;
}

/// Returns true if fsck has found all files of each cluster, and their shared extents add up to the refcount.
bool is_miscounted(const WrongRefcount& report, const DebugfsQuery& debugfs) {
  constexpr unsigned kRefcounted = 2;  // OCFS2_EXT_REFCOUNTED
  const auto [block_bits, cluster_bits] = units_of_volume(debugfs);
  if (cluster_bits == 0) return false;
  std::map<uint64_t, std::multiset<uint64_t>> inodes_by_cluster;
  for (const uint64_t inode : files_of_volume(debugfs))
    for (const ListedExtent& extent : extents_of(debugfs(fmt::format("stat <{}>", inode)))) {
      const uint64_t start = extent.block >> (cluster_bits - block_bits);
      const uint64_t end = std::min(report.first + report.length, start + extent.clusters);
      for (uint64_t cluster = std::max(report.first, start); cluster < end; ++cluster) {
        if ((extent.flags & kRefcounted) == 0) return false;
        inodes_by_cluster[cluster].insert(inode);
      }
    }
  return inodes_by_cluster.size() == report.length &&
         std::ranges::all_of(inodes_by_cluster, [&](const auto& one) {
           const std::multiset<uint64_t>& inodes = one.second;
           return inodes.size() == report.refcount &&
                  std::set(inodes.begin(), inodes.end()).size() == report.files;
         });
}

}  // namespace

std::string without_miscounted_references(const std::string& fsck_output, const DebugfsQuery& debugfs) {
  if (!contains(fsck_output, "[REFCOUNT_COUNT_INVALID]")) return fsck_output;
  std::string out, explanation;
  for (const std::string& line : split_lines(fsck_output)) {
    if (const auto report = wrong_refcount_of(line); report && is_miscounted(*report, debugfs))
      explanation = fmt::format("fsck.ocfs2 has miscounted the {} references to cluster {}\n",
                                report->refcount, report->first);
    else if (explanation.empty() || !line.starts_with("[CLUSTER_ALLOC_BIT]") ||
             !contains(line, "isn't in use"))
      out += line + "\n";
  }
  return out + explanation;
}

}  // namespace o2lab
