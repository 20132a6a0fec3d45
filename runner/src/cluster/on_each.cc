// SPDX-License-Identifier: GPL-2.0-or-later
// Implements on_each() of cluster/cluster.h.
#include "base/parallel.h"
#include "cluster/cluster.h"

namespace o2lab {

void on_each(const std::vector<Node*>& nodes, const std::function<void(Node&)>& work) {
  run_in_parallel(nodes.size(), [&](size_t index) { work(*nodes[index]); });
}

}  // namespace o2lab
