// SPDX-License-Identifier: GPL-2.0-or-later
// A helper that waits for the end of o2dlm's lock recovery.
#pragma once

#include "caseapi/lab.h"

namespace o2lab {

/// Waits until the survivors have recovered the locks of all dead nodes. Only the recovery master logs the
/// end of the recovery, so this function polls debugfs on every survivor.
inline void wait_locks_recovered(Lab& lab, Duration limit) {
  const NodeSet living = numbers_of(lab.survivors());
  lab.wait_until("the survivors to recover the locks of the dead", limit, [&] {
    PredicateResult seen{true, ""};
    for (Node* node : lab.survivors()) {
      const NodeSet dead = lab.o2cb().domain_map(*node, "Recovery Map");
      seen.done = seen.done && dead.empty() && lab.o2cb().domain_nodes(*node) == living;
      seen.last += fmt::format("{} has {} to recover; ", node->name(), text_of(dead));
    }
    return seen;
  });
}

}  // namespace o2lab
