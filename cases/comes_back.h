// SPDX-License-Identifier: GPL-2.0-or-later
// A helper that returns a dead node to the cluster.
#pragma once

#include "caseapi/lab.h"

namespace o2lab {

/// Powers a dead node on and mounts the first volume on it.
inline void restart_and_mount(Lab& lab, int node) {
  lab.restart(lab.node(node));
  lab.stack().mount(lab.node(node));
}

// Names in earlier releases, which existing cases may use.
inline void come_back(Lab& lab, int node) {
  restart_and_mount(lab, node);
}

}  // namespace o2lab
