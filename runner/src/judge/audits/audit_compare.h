// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the output of several nodes: their views of the cluster membership, and the files that they read.
#pragma once

#include <map>
#include <string>

#include "base/node_numbers.h"

namespace o2lab {

/// Result of comparing the output of several nodes.
struct NodeComparisonResult {
  /// Describes the data that was compared. It is empty if there was nothing to compare.
  std::string summary_of_compared_items;
  std::string mismatches;             ///< the differences; empty if the nodes agree
  std::string missing_evidence = {};  ///< see AuditResult
  bool operator==(const NodeComparisonResult&) const = default;
};

/// Compares the membership views in `outputs`, which is keyed by node number. Each output has the lines "live
/// 1 2 3", "connected 1 2", "domain UUID 1 2 3" and, for each volume that o2cb serves, "mounted DEVICE".
/// Every node that reports a domain is a member of it. Each member must have all members in its domain map,
/// see their heartbeat and be connected to them. Each mounted volume needs a domain. A kernel that does not
/// show its connections has the line "connections-unknown".
NodeComparisonResult compare_membership_views(const std::map<int, std::string>& outputs,
                                              const NodeNumbers& numbers = {});

/// Whether the mtime and ctime of regular files must be the same on all nodes. The times of other file types
/// are always compared.
enum class FileTimes { same, differ };

/// Compares the file listings in `outputs`, which is keyed by node number. Each output has a line "V
/// MOUNTPOINT" for each volume, followed by the output of `o2work sums --facts`. All nodes with the same
/// mount point must be able to read every file, and must see the same attributes.
NodeComparisonResult compare_file_listings(const std::map<int, std::string>& outputs,
                                           FileTimes times = FileTimes::same);

}  // namespace o2lab
