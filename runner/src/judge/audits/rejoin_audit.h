// SPDX-License-Identifier: GPL-2.0-or-later
// The audit dead_nodes_rejoin, which ends each point of a sweep: the dead nodes boot, join the running
// cluster, mount and write.
#pragma once

#include "judge/audits/audit_table.h"

namespace o2lab {

/// Returns whether a trigger has killed a node in the marked section of a case that began with mounted
/// volumes.
bool expects_rejoin(const AuditContext& context);
/// Fills AuditContext::unrecovered_before_rejoin first, because a mount completes the work of the survivors.
void audit_rejoin(AuditContext& context, AuditResult& result);

/// In user mode, creates the missing regions and links of a volume on all nodes, as a cluster manager would.
void link_all_nodes(Cluster& cluster, O2cb& o2cb, int volume);
/// Returns "hang in" and the kernel functions in which the running nodes wait, or an empty string.
std::string describe_hang(Cluster& cluster);

}  // namespace o2lab
