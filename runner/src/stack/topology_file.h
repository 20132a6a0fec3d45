// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and validates the topology files of lab/. Validation needs the table of stacks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology.h"

namespace o2lab {

/// Reads a topology file. Throws input with one line `FILE:LINE: table.key: what is wrong; what to do` for
/// anything that is missing, unknown, of the wrong type, without its unit or out of range.
Topology load_topology(const fs::path& file);

/// As load_topology(), for the text of a file. `shown` is the file name in messages and gives the topology
/// its name.
Topology parse_topology(std::string_view text, const fs::path& shown);

/// Finds the topology for the value of --topology: a path (with a '/' or ending in .toml), else a name in the
/// repository's lab/. Throws input that lists the available names.
Topology find_topology(const std::string& name_or_path);

/// Whether lab/ has a topology of this name.
bool has_topology(const std::string& name);

/// Names of lab/*.toml, sorted. A file of that folder without a [cluster] table is not a topology, e.g. an
/// example.
std::vector<std::string> topology_names(const fs::path& lab_dir);

}  // namespace o2lab
