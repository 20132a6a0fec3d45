// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/lab.h"
#include "stack/file_systems.h"

namespace o2lab {

void wait_replayed(Lab& lab, int dead, size_t since, Duration limit, int by) {
  if (!file_system_of(lab.topology()).replay_message_names_node) {
    // GFS2 logs journal numbers, not node numbers. It logs the end of a recovery generation once the journals
    // of all lost nodes are replayed.
    const Deadline deadline = Deadline::in(limit);
    const Event dropped = wait_dropped(lab, by, dead, since, limit);
    const auto generation = line_of(dropped.node, ": recover generation ");
    const auto done = line_of(dropped.node, " done");
    lab.wait_event(
        fmt::format("the journal of node {} to be replayed", dead), since, deadline.left(),
        [&](const Event& event) { return event.at >= dropped.at && generation(event) && done(event); });
    return;
  }
  lab.wait_event(fmt::format("{} to replay the journal of node {}",
                             by == 0 ? "a survivor" : fmt::format("node {}", by), dead),
                 since, limit, line_of(by, fmt::format("End replay journal (node {}", dead)));
}

}  // namespace o2lab
