// SPDX-License-Identifier: GPL-2.0-or-later
// The topology: the size and settings of a cluster, and the o2cb time bounds that follow from them.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"
#include "base/node_numbers.h"
#include "cluster/requirements.h"
#include "model/timeouts.h"

namespace o2lab {

/// How a node fences itself when it loses quorum or its heartbeat disk (cluster/NAME/fence_method,
/// o2nm_cluster_fence_method_store() in fs/ocfs2/cluster/nodemanager.c).
enum class FenceMethod { reset, panic };
const char* name_of(FenceMethod method);

/// The source of o2cb membership, as set in /sys/fs/o2cb/heartbeat_mode.
enum class HeartbeatMode {
  disk,  ///< heartbeat on the shared disk, as in mainline Linux
  user,  ///< symlinks that userspace creates in the region's configfs directory
};
const char* name_of(HeartbeatMode mode);

/// The highest node ID of corosync's transport knet.
inline constexpr int kMaxNodeNumber = 65535;

/// A cluster as described by a file in lab/topologies/. load_topology() checks that all values are in range.
/// The default values are those of three-node.toml.
struct Topology {
  static constexpr Duration heartbeat_period = O2cbTimeouts::heartbeat_period;
  static constexpr unsigned live_threshold = O2cbTimeouts::live_threshold;

  std::string name = "three-node";  ///< file name without .toml
  fs::path file;                    ///< the source file; empty for a topology built in code
  std::string converted_toml;  ///< the topology as TOML if `file` has another format, such as cluster.conf
  std::vector<std::string> warnings;  ///< where the cluster differs from the user's files or options

  std::string cluster = "lab";  ///< [cluster] name: 1..16 letters and digits (OCFS2_CLUSTER_NAME_LEN)
  int nodes = 3;                ///< [cluster] nodes: 1..16
  std::string stack = "o2cb";   ///< [cluster] stack: o2cb, dlm or another name in stacks()
  /// [cluster] spare_nodes: this many of the last nodes are unknown to the others, and mount nothing
  int spare_nodes = 0;
  NodeNumbers numbers;  ///< [cluster] numbers: the numbers by which o2cb or corosync knows the nodes
  std::vector<int> imported_numbers;  ///< the numbers in `file`, if that is a cluster.conf or corosync.conf
  std::string shape;  ///< the name of the shape that has set `numbers` and `spare_slots`, if any
  FenceMethod fence_method = FenceMethod::reset;
  HeartbeatMode heartbeat_mode = HeartbeatMode::disk;  ///< set by the case, not by the file

  uint64_t memory = 256ULL << 20;  ///< [node] memory: RAM per node, 64 MiB..64 GiB, whole MiB
  int vcpus = 1;                   ///< [node] vcpus: 1..16
  std::string image = "default";   ///< [node] image: flavour of images/build.sh that nodes boot from
  /// [node] kernels: the kernels of nodes 1, 2, …. An entry is FLAVOUR, FLAVOUR@PART (with the membership
  /// patch series up to that part) or @PART (the same with the run's flavour). Nodes with an empty or missing
  /// entry use the run's kernel.
  std::vector<std::string> kernels;
  bool host_power = false;  ///< [node] host_power: nodes can use the power switch (cluster/host_power.h)
  bool watchdog = false;    ///< [node] watchdog: nodes have an i6300esb watchdog, whose expiry kills them

  uint64_t disk_size = 512ULL << 20;  ///< [disk] size: bytes of each volume, 64 MiB..16 TiB, whole MiB
  int volumes = 1;                    ///< [disk] volumes: shared disks, 1..4
  int slots = 4;  ///< [disk] slots: node slots of each volume, nodes..255 (OCFS2_MAX_SLOTS)
  /// [disk] spare_slots: if set, `slots` is this much more than the number of nodes that a case starts
  std::optional<int> spare_slots;
  std::set<int> read_only_nodes;      ///< [disk] read_only: the nodes that mount the volumes read-only
  std::string format;                 ///< [disk] format: extra mkfs options, such as "-b 1024 -C 65536"
  std::string file_system = "ocfs2";  ///< [disk] file_system: one of StackRow::file_systems
  std::string storage = "plain";      ///< [disk] storage: a set-up of storage/storage.h
  std::string gfs2_name;              ///< the name of volume 0 in its GFS2 lock table; empty: volume0
  bool local_volumes = false;         ///< the volumes are formatted for one node, and use no cluster stack

  /// [node] modules, packages, cmdline and config, and [disk] mount. Use require() to add to them.
  Requirements requirements;
  /// Adds requirements. Their CPUs, memory and disk size replace `vcpus`, `memory` and `disk_size`.
  void require(const Requirements& more);

  Duration token = 5s;               ///< [dlm] token: corosync's token timeout, 1 s..2 min
  std::string dlm_protocol = "tcp";  ///< [dlm] protocol: tcp or sctp
  int corosync_links = 1;            ///< [dlm] links: 1 or 2; see net/corosync_links.h
  /// [dlm] corosync: further options of corosync.conf, such as "quorum.wait_for_all", with their values
  std::map<std::string, std::string> corosync_options;

  /// [heartbeat] dead_threshold: a number of samples, 3..254. o2hb_dead_threshold_set() silently ignores
  /// values below 3. With 3, the negotiation timer equals the 2 s heartbeat period, and every heartbeat
  /// reports a hung write.
  unsigned dead_threshold = 4;

  /// [o2net] in whole milliseconds. The kernel refuses keepalive >= idle at each single write. So when
  /// lowering its defaults (30 s, 2 s), write keepalive_delay_ms first; when raising them, idle_timeout_ms
  /// first (o2nm_cluster_*_store() in nodemanager.c). Writes work only before the first peer connects.
  Duration idle_timeout = 4s;     ///< o2net's idle_timeout_ms: 500 ms..10 min
  Duration keepalive_delay = 1s;  ///< o2net's keepalive_delay_ms: 50 ms..10 min, below idle_timeout
  Duration reconnect_delay = 1s;  ///< o2net's reconnect_delay_ms: 50 ms..10 min

  /// CONFIG_HZ of the nodes' kernels. The lab sets it from their configurations, not from the file.
  std::set<unsigned> hz = O2cbTimeouts().hz;

  O2cbTimeouts timeouts() const {
    return {dead_threshold, idle_timeout, keepalive_delay, reconnect_delay, hz};
  }
  // O2cbTimeouts describes the following times.
  Duration dead_time() const { return timeouts().dead_time(); }
  Duration dead_earliest() const { return timeouts().dead_earliest(); }
  Duration dead_latest() const { return timeouts().dead_latest(); }
  Duration write_timeout() const { return timeouts().write_timeout(); }
  Duration write_timeout_latest() const { return timeouts().write_timeout_latest(); }
  Duration still_up_delay() const { return timeouts().still_up_delay(); }
  Duration quorum_decision_earliest() const { return timeouts().quorum_decision_earliest(); }
  Duration quorum_decision_latest() const { return timeouts().quorum_decision_latest(); }
};

/// Returns a one-line error if `options` is not a valid Topology::format, and otherwise an empty string.
std::string format_error(const std::string& options);

/// Describes how a cluster differs from nodes that are numbered from 1, have spare slots and can all write:
/// "node numbers 0 64 254, no spare slots". Returns an empty string if it does not.
std::string describe_shape(const Topology& topology);

/// Returns shell words and a blank for a mount command, which make it read-only on the read-only nodes.
std::string read_only_mount_option(const Topology& topology);

/// Returns the address of a node on the cluster Ethernet, 10.77.0.N.
std::string node_address(int node);

/// Serializes a topology for run.json. Values have the notation of the topology file, and "derived" holds the
/// computed times in seconds.
void to_json(nlohmann::json& out, const Topology& topology);

}  // namespace o2lab
