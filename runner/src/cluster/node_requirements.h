// SPDX-License-Identifier: GPL-2.0-or-later
// The part of the requirements that takes effect on a running node.
#pragma once

#include <string>
#include <vector>

#include "cluster/cluster.h"

namespace o2lab {

/// Configures the packages and loads the modules, once per boot, and returns warnings for the user. A node
/// that was restored from a checkpoint returns the warnings of its boot.
std::vector<std::string> apply_requirements(Node& node, const Requirements& requirements);

/// Returns the warnings of apply_requirements() for the first running node.
std::vector<std::string> requirement_warnings(Cluster& cluster);

}  // namespace o2lab
