// SPDX-License-Identifier: GPL-2.0-or-later
// The extra disk that gives the nodes the files of a user's test suite.
#pragma once

#include <optional>

#include "cluster/topology.h"
#include "vm/node_spec.h"

namespace o2lab {

/// Returns the disk /dev/suite, backed by the file suite.erofs next to the topology file, or nothing if that
/// file does not exist. The disk is read-only, so all nodes open the file directly instead of through a disk
/// path.
inline std::optional<Disk> suite_disk(const Topology& topology) {
  const fs::path file = topology.file.parent_path() / "suite.erofs";
  std::error_code ignored;
  if (topology.file.empty() || !fs::exists(file, ignored)) return std::nullopt;
  return Disk{Disk::Kind::raw_file, file, "suite"};
}

}  // namespace o2lab
