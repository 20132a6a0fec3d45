// SPDX-License-Identifier: GPL-2.0-or-later
// The states through which a cluster passes during startup.
#pragma once

#include <optional>
#include <string_view>

namespace o2lab {

/// The state of the cluster when the body of a case starts. A stack passes through its states in this order.
enum class Ready {
  booted,             ///< the nodes answer SSH; no cluster modules are loaded
  o2cb,               ///< o2cb is configured and the volumes are formatted; no heartbeat runs
  configured = o2cb,  ///< a stack-neutral name for `o2cb`: the volumes can be mounted
  heartbeat,          ///< heartbeat runs on every node and volume, and all nodes see each other
  mounted,            ///< every volume is mounted on every node
  /// The volumes are formatted but not mounted, and corosync and Pacemaker run on every node. The only
  /// resource is the lab's power switch, for fencing. The topology must use the image `stack`.
  pacemaker,
  /// Pacemaker runs on every node, and a clone of the resource agent ocf:o2lab:o2member has mounted the first
  /// volume on every node.
  managed,
};

const char* name_of(Ready ready);
/// Parses the name of a Ready state, such as "mounted" or "configured". Returns nothing for an unknown name.
std::optional<Ready> ready_named(std::string_view name);
/// Returns whether Pacemaker runs on the nodes in this state.
inline bool has_pacemaker(Ready ready) {
  return ready == Ready::pacemaker || ready == Ready::managed;
}

}  // namespace o2lab
