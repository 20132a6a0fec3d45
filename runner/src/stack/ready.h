// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>
#include <string_view>

namespace o2lab {

/// State of the cluster when the body of a case starts. Each comes after those above it on the way of a
/// stack.
enum class Ready {
  booted,             ///< nodes answer SSH, no cluster modules loaded
  o2cb,               ///< cluster, nodes and timeouts in configfs, volumes formatted, no heartbeat
  configured = o2cb,  ///< the same on any stack: the volumes can be mounted
  heartbeat,          ///< heartbeat runs on every node and volume, every node sees every other
  mounted,            ///< every volume mounted on every node
  pacemaker,  ///< as o2cb, plus corosync and Pacemaker on every node, with the lab's power switch for fencing
              ///< and no other resource; needs a topology with the image stack
  managed,    ///< as pacemaker, plus a clone of ocf:o2lab:o2member (Pacemaker::kVolume) that has mounted the
              ///< first volume on every node
};

const char* name_of(Ready ready);
/// The state that name_of() calls so, or "configured".
std::optional<Ready> ready_named(std::string_view name);
/// Whether Pacemaker runs on the nodes in this state.
inline bool has_pacemaker(Ready ready) {
  return ready == Ready::pacemaker || ready == Ready::managed;
}

}  // namespace o2lab
