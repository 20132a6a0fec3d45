// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "caseapi/lab.h"

namespace o2lab {

/// Powers a node on again and mounts the volume there.
inline void come_back(Lab& lab, int node) {
  lab.restart(lab.node(node));
  lab.stack().mount(lab.node(node));
}

}  // namespace o2lab
