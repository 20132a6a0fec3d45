// SPDX-License-Identifier: GPL-2.0-or-later
// Packs the directory of an external test suite into a read-only disk image for the nodes.
#pragma once

#include <string>

#include "base/temporary_dir.h"
#include "cluster/topology.h"

namespace o2lab {

/// Returns the canonical path of the suite's directory. Throws an input error if the directory does not
/// exist, is empty, or would hide files that the nodes need at that path.
fs::path suite_folder(const std::string& given);

/// Returns the reason why a suite cannot be mounted at this absolute path on a node, or an empty string if it
/// can.
std::string refused_on_node(const fs::path& dir);

/// Returns the text of a topology file, changed so that its nodes use the guest image for suites.
std::string with_suite_image(const std::string& topology);

/// A host directory as a read-only disk for all nodes (cluster/suite_disk.h). The destructor removes the
/// image.
class SuiteImage {
 public:
  /// All images have this size, so that a checkpoint can be restored with any of them. The files are sparse.
  static constexpr uint64_t kSize = 64ULL << 30;

  /// Throws an input error if a file cannot be read, and an environment error if the image cannot be written
  /// or `stop` is raised.
  SuiteImage(const fs::path& dir, const Topology& topology, const StopFd& stop);
  /// The same topology, with this disk and the guest image for suites.
  const fs::path& topology() const { return topology_; }

 private:
  const TemporaryDir staging_;
  const fs::path topology_;
};

}  // namespace o2lab
