// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the taint flags of a node's kernel.
#pragma once

#include "cluster/node.h"

namespace o2lab {

/// Returns the letters of the flags that show an error. A known false warning of fs/dlm does not count.
std::string read_error_taint_flags(Node& node);

}  // namespace o2lab
