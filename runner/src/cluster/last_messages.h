// SPDX-License-Identifier: GPL-2.0-or-later
// Completes the console of a node whose kernel has ended without printing why.
#pragma once

#include "cluster/node.h"

namespace o2lab {

bool announces_end_of_kernel(const KernelReport& report);

/// Returns the node's last kernel messages that the console has not shown since `boot`, and appends them to
/// the console log. Returns nothing unless they explain the end of the node and `reports` do not. Releases
/// the guest's RAM, so only the first call for a domain has a result.
std::vector<std::string> recover_last_messages(Domain* domain, const NodePlan& plan,
                                               const std::vector<KernelReport>& reports, EventLog& events,
                                               TimePoint boot);

}  // namespace o2lab
