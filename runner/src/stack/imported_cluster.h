// SPDX-License-Identifier: GPL-2.0-or-later
// What the imports of o2cb's and corosync's configuration files share.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

inline constexpr size_t kMaxImportedNodes = 16;

struct ImportedCluster {
  fs::path file;  ///< the first of the files
  std::string toml;
  std::vector<std::string> warnings;  ///< what the topology does not take from the files
  std::vector<int> numbers = {};      ///< the node numbers in the order of the file, if each node has one
};

/// Returns the lines without comments, and without the indentation and the quoting of a mail.
std::vector<std::string> read_configuration_lines(const fs::path& file);

/// Returns the nearest name that a superblock can hold, and warns if it differs.
std::string importable_cluster_name(const std::string& given, ImportedCluster& out);

}  // namespace o2lab
