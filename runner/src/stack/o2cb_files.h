// SPDX-License-Identifier: GPL-2.0-or-later
// Generates the scripts that need o2cb's configuration files on a node: for the o2cb service, and for global
// heartbeat.
#pragma once

#include <string>
#include <vector>

#include "cluster/topology.h"

namespace o2lab {

inline bool has_global_heartbeat(const Topology& topology) {
  return topology.requirements.heartbeat == "global";
}

/// Returns a script that writes cluster.conf and /etc/default/o2cb, so that the service starts the same
/// cluster as the lab. With `trace`, the trace events return when the service loads the modules again.
std::string o2cb_service_script(const Topology& topology, int nodes, bool trace);

/// Returns a script that starts those of the heartbeat regions that do not run yet. A region is the UUID of a
/// volume, or a shell variable with it.
std::string global_heartbeat_script(const Topology& topology, int nodes,
                                    const std::vector<std::string>& regions);
Duration global_heartbeat_timeout(const Topology& topology, int regions);

}  // namespace o2lab
