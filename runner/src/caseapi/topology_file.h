// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and validates the topology files.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology.h"

namespace o2lab {

/// Reads a topology file. If a value is missing, unknown, of the wrong type, without its unit or out of
/// range, throws ErrorKind::input of the form `FILE:LINE: table.key: cause; remedy`.
Topology load_topology(const fs::path& file);

/// Parses and validates the text of a topology file, with the same errors as load_topology(). `display_path`
/// appears in messages and gives the topology its name.
Topology parse_topology(std::string_view text, const fs::path& display_path);

/// Loads the topology that a --topology value denotes. A value with a '/' or the suffix .toml is a path, and
/// any other value is a name in the repository's lab/topologies/ or lab/. For an unknown name, throws
/// ErrorKind::input with a message that lists the available ones.
Topology find_topology(const std::string& name_or_path);

/// Returns whether find_topology() knows this name.
bool has_topology(const std::string& name);

/// Returns the sorted names of the topologies in `lab_dir` and its folder topologies/. TOML files without a
/// [cluster] table are skipped.
std::vector<std::string> topology_names(const fs::path& lab_dir);

}  // namespace o2lab
