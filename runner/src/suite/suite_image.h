// SPDX-License-Identifier: GPL-2.0-or-later
// Packs the directory of an external test suite into a read-only disk image for the nodes.
#pragma once

#include <string>

#include "base/files/temporary_dir.h"
#include "cluster/topology.h"

namespace o2lab {

/// Returns the canonical path of the suite's directory. Throws ErrorKind::input if the directory does not
/// exist or is empty, or if mounting it at the same path on a node would hide files that the node needs.
fs::path suite_directory(const std::string& given);

/// Returns the reason why a suite cannot be mounted at this absolute path on a node, or an empty string if it
/// can.
std::string suite_path_error(const fs::path& dir);

/// Returns the text of a topology file, changed so that its nodes use the guest image for suites.
std::string topology_text_with_suite_image(const std::string& topology);

/// Packs a built xfstests into the file suite.erofs in `staging`, and returns a hash of its content. Throws
/// as the constructor of SuiteImage does.
std::string pack_xfstests(const fs::path& dir, const fs::path& staging);

/// A disk image with the content of a host directory, which all nodes attach read-only
/// (cluster/suite_disk.h). The destructor removes the image.
class SuiteImage {
 public:
  /// All images have this size, so that a checkpoint can be restored with any of them. The files are sparse.
  static constexpr uint64_t kImageSizeBytes = 64ULL << 30;

  /// Packs `dir` into the image. Throws ErrorKind::input if a file cannot be read. Throws
  /// ErrorKind::environment if the image cannot be written, or if `stop` requests cancellation.
  SuiteImage(const fs::path& dir, const Topology& topology, const StopFd& stop);
  /// Returns the path of a topology file that equals the constructor's `topology`, except that the nodes
  /// attach this disk and boot the guest image for suites.
  const fs::path& topology_file_path() const { return topology_file_path_; }

 private:
  const TemporaryDir staging_;
  const fs::path topology_file_path_;
};

}  // namespace o2lab
