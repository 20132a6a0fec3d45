// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/o2cb_files.h"

#include <fmt/format.h>

#include "stack/o2cb_script.h"

namespace o2lab {

namespace {

std::string write_cluster_conf_script(const Topology& topology, int nodes,
                                      const std::vector<std::string>& regions) {
  std::string text =
      fmt::format("cluster:\n\tname = {}\n\theartbeat_mode = {}\n\tnode_count = {}\n", topology.cluster,
                  has_global_heartbeat(topology) ? "global" : "local", nodes);
  for (int node = 1; node <= nodes; ++node)
    text += fmt::format(
        "\nnode:\n\tnumber = {4}\n\tname = node{0}\n\tip_address = {1}\n\tip_port = {2}\n\tcluster = {3}\n",
        node, node_address(node), o2cb_script::kPort, topology.cluster, topology.numbers.number_of(node));
  for (const std::string& region : regions)
    text += fmt::format("\nheartbeat:\n\tregion = {}\n\tcluster = {}\n", region, topology.cluster);
  return fmt::format("set -e\nmkdir -p /etc/ocfs2\ncat >/etc/ocfs2/cluster.conf <<END\n{}END\n", text);
}

/// The service unloads the modules, which removes their trace events. It loads dlmfs before it starts the
/// cluster.
constexpr const char* kTraceAfterReloadScript =
    "echo 'install ocfs2_dlmfs /sbin/modprobe --ignore-install ocfs2_dlmfs && "
    "{ echo 1 >/sys/kernel/tracing/events/o2cb/enable || :; }' >/etc/modprobe.d/o2lab-service.conf\n";

}  // namespace

std::string o2cb_service_script(const Topology& topology, int nodes, bool trace) {
  return write_cluster_conf_script(topology, nodes, {}) +
         fmt::format(R"(cat >/etc/default/o2cb <<END
O2CB_ENABLED=true
O2CB_BOOTCLUSTER={}
O2CB_HEARTBEAT_THRESHOLD={}
O2CB_IDLE_TIMEOUT_MS={}
O2CB_KEEPALIVE_DELAY_MS={}
O2CB_RECONNECT_DELAY_MS={}
END
{})",
                     topology.cluster, topology.dead_threshold, topology.idle_timeout / 1ms,
                     topology.keepalive_delay / 1ms, topology.reconnect_delay / 1ms,
                     trace ? kTraceAfterReloadScript : "");
}

std::string global_heartbeat_script(const Topology& topology, int nodes,
                                    const std::vector<std::string>& regions) {
  return write_cluster_conf_script(topology, nodes, regions) + "o2cb start-heartbeat " + topology.cluster;
}

Duration global_heartbeat_timeout(const Topology& topology, int regions) {
  // The regions start one after the other, and each may wait until a stale slot counts as dead.
  return 60s + regions * topology.dead_latest();
}

}  // namespace o2lab
