// SPDX-License-Identifier: GPL-2.0-or-later
// What the stacks "watch" and "pacemaker" share: o2cb in user mode, whose links the agent o2member sets.
#pragma once

#include "stack/stack.h"

namespace o2lab {

inline bool has_membership_agent(const std::string& stack) {
  return stack == "watch" || stack == "pacemaker";
}

/// Is done if no heartbeat region of the `viewers` links `member`. Throws if a viewer cannot be queried.
PredicateResult is_unlinked(const Node& member, const std::vector<Node*>& viewers);

/// `fencing` is the longest time from corosync's loss of a node to the removal of its links.
std::unique_ptr<ClusterStack> make_managed_stack(const StackParts& parts, Duration fencing);

namespace stack_config {
/// Puts o2member in front of mount.ocfs2, as its Debian package does. The image itself has the original
/// helper in that place, so that the user's own ocfs2-tools can replace it.
inline constexpr const char* kDivertMountHelperScript =
    "[ -e /usr/lib/o2member/mount.ocfs2 ] || { mkdir -p /usr/lib/o2member && "
    "mv /usr/sbin/mount.ocfs2 /usr/lib/o2member && ln /usr/sbin/o2member /usr/sbin/mount.ocfs2; }\n";
/// Returns a script that starts `o2member watch` in the background.
std::string start_watch(const std::string& options);
}  // namespace stack_config

}  // namespace o2lab
