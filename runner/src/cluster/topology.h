// SPDX-License-Identifier: GPL-2.0-or-later
// The topology: the size and settings of a cluster, and the o2cb time bounds that follow from them.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"
#include "cluster/requirements.h"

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

/// Returns the maximum delay that the kernel's timer wheel adds to a timer of `timeout`. That is the
/// granularity of the timer's wheel level plus one tick (calc_wheel_index() and calc_index() in
/// kernel/time/timer.c). `hz` is CONFIG_HZ, which is 100 in the lab's kernels. At 100 Hz, a 6 s timer may
/// fire 0.65 s late, and a 60 s timer 5.13 s late.
Duration timer_slack(Duration timeout, unsigned hz = 100);

/// A cluster as described by a file in lab/. load_topology() checks that all values are in range. The default
/// values are those of three-node.toml.
struct Topology {
  /// Interval of heartbeat writes and samples: O2HB_REGION_TIMEOUT_MS in fs/ocfs2/cluster/heartbeat.h.
  static constexpr Duration heartbeat_period = 2s;
  /// The number of observed changes after which a slot counts as live: O2HB_LIVE_THRESHOLD in heartbeat.h.
  static constexpr unsigned live_threshold = 2;

  std::string name = "three-node";  ///< file name without .toml
  fs::path file;                    ///< the source file; empty for a topology built in code
  std::string converted_toml;  ///< the topology as TOML if `file` has another format, such as cluster.conf
  std::vector<std::string> warnings;  ///< where the cluster differs from the user's files or options

  std::string cluster = "lab";  ///< [cluster] name: 1..16 letters and digits (OCFS2_CLUSTER_NAME_LEN)
  int nodes = 3;                ///< [cluster] nodes: 1..16
  std::string stack = "o2cb";   ///< [cluster] stack: o2cb, dlm or another name in stacks()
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
  int slots = 4;       ///< [disk] slots: node slots of each volume, nodes..255 (OCFS2_MAX_SLOTS)
  std::string format;  ///< [disk] format: extra mkfs options, such as "-b 1024 -C 65536"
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

  /// Returns how long a peer's slot must stay unchanged until the peer is declared dead: threshold x 2 s
  /// (o2hb_check_slot()). Each node also writes this value into its slot as hb_dead_ms, for the others to
  /// compare (o2hb_prepare_block()).
  Duration dead_time() const { return dead_threshold * heartbeat_period; }
  /// Returns the earliest time after a node's death at which a survivor may declare it dead. dead_time()
  /// counts from the last write, which may be one period before the death.
  Duration dead_earliest() const { return dead_time() - heartbeat_period; }
  /// Returns the latest time after a node's last write at which a survivor declares it dead. The survivor may
  /// see that write one period late, and then needs threshold unchanged samples. Each period is a 2 s msleep
  /// plus timer slack.
  Duration dead_latest() const {
    return (dead_threshold + 1) * (heartbeat_period + timer_slack(heartbeat_period));
  }
  /// Returns how long after its last successful write a node fences itself: (threshold - 1) x 2 s. This is
  /// O2HB_MAX_WRITE_TIMEOUT_MS, armed by o2hb_arm_timeout(). Nodes also compare the value in the o2net
  /// handshake.
  Duration write_timeout() const { return (dead_threshold - 1) * heartbeat_period; }
  Duration write_timeout_latest() const { return write_timeout() + timer_slack(write_timeout()); }
  /// Returns the delay from a lost connection to the quorum decision: (threshold + 2) x 2 s. A peer that
  /// still heartbeats then counts as "still up". This is O2NET_QUORUM_DELAY_MS in tcp_internal.h, queued by
  /// o2net_idle_timer() and o2net_set_nn_state().
  Duration still_up_delay() const { return (dead_threshold + 2) * heartbeat_period; }
  /// A node whose packets are silently dropped makes its quorum decision between these two times after the
  /// cut. The idle timer starts at the last received message (o2net_sc_postpone_idle()), at most one
  /// keepalive interval before the cut.
  Duration quorum_decision_earliest() const { return idle_timeout - keepalive_delay + still_up_delay(); }
  Duration quorum_decision_latest() const {
    return idle_timeout + timer_slack(idle_timeout) + still_up_delay() + timer_slack(still_up_delay());
  }
};

/// Returns a one-line error if `options` is not a valid Topology::format, and otherwise an empty string.
std::string format_error(const std::string& options);

/// Returns the address of a node on the cluster Ethernet, 10.77.0.N.
std::string node_address(int node);

/// Serializes a topology for run.json. Values have the notation of the topology file, and "derived" holds the
/// computed times in seconds.
void to_json(nlohmann::json& out, const Topology& topology);

}  // namespace o2lab
