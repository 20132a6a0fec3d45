// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"

namespace o2lab {

/// What a node does to itself when it loses quorum or its heartbeat disk (cluster/NAME/fence_method,
/// o2nm_cluster_fence_method_store() in fs/ocfs2/cluster/nodemanager.c).
enum class FenceMethod { reset, panic };
const char* name_of(FenceMethod method);

/// Where membership comes from: /sys/fs/o2cb/heartbeat_mode.
enum class HeartbeatMode {
  disk,  ///< heartbeat on the shared disk, as mainline knows it
  user,  ///< links that userspace makes in the region's directory
};
const char* name_of(HeartbeatMode mode);

/// The most that a kernel timer of `timeout` fires late by design: one granule of the timer wheel level it
/// falls into plus the tick at whose edge it was armed (calc_wheel_index() and calc_index() in
/// kernel/time/timer.c). `hz` is CONFIG_HZ; the lab kernels have 100. At 100 Hz a 6 s timer may come 0.65 s
/// late, a 60 s one 5.13 s.
Duration timer_slack(Duration timeout, unsigned hz = 100);

/// A cluster as described by a file in lab/. load_topology() checks that all values are in range. The default
/// values are those of three-node.toml.
struct Topology {
  /// Interval of heartbeat writes and samples: O2HB_REGION_TIMEOUT_MS in fs/ocfs2/cluster/heartbeat.h.
  static constexpr Duration heartbeat_period = 2s;
  /// Number of changes seen after which a slot counts as live: O2HB_LIVE_THRESHOLD in heartbeat.h.
  static constexpr unsigned live_threshold = 2;

  std::string name = "three-node";  ///< file name without .toml
  fs::path file;                    ///< the file it was read from; empty for one made in code

  std::string cluster = "lab";  ///< [cluster] name: 1..16 letters and digits (OCFS2_CLUSTER_NAME_LEN)
  int nodes = 3;                ///< [cluster] nodes: 1..16
  std::string stack = "o2cb";   ///< [cluster] stack: a name of stacks()
  FenceMethod fence_method = FenceMethod::reset;
  HeartbeatMode heartbeat_mode = HeartbeatMode::disk;  ///< not in the file: each case asks for its own

  uint64_t memory = 256ULL << 20;  ///< [node] memory: bytes of RAM a node, 64 MiB..64 GiB, whole MiB
  int vcpus = 1;                   ///< [node] vcpus: 1..16
  std::string image = "default";   ///< [node] image: flavour of images/build.sh that nodes boot from
  /// [node] kernels: the kernel of node 1, 2, …: FLAVOUR, FLAVOUR@PART (the modules of the series up to that
  /// part) or @PART (of the run's flavour). "" and nodes past the end: the kernel of the run.
  std::vector<std::string> kernels;
  bool host_power = false;  ///< [node] host_power: nodes reach the lab's power switch (cluster/host_power.h)
  bool watchdog = false;    ///< [node] watchdog: nodes have an i6300esb; one that stops feeding it ends

  uint64_t disk_size = 512ULL << 20;  ///< [disk] size: bytes of each shared disk, 64 MiB..1 TiB, whole MiB
  int volumes = 1;                    ///< [disk] volumes: shared disks, 1..4
  int slots = 4;       ///< [disk] slots: node slots of each volume, nodes..255 (OCFS2_MAX_SLOTS)
  std::string format;  ///< [disk] format: further options of mkfs, "-b 1024 -C 65536"
  std::string file_system = "ocfs2";  ///< [disk] file_system: one of StackRow::file_systems

  Duration token = 5s;               ///< [dlm] token: corosync's token timeout on that stack, 1 s..2 min
  std::string dlm_protocol = "tcp";  ///< [dlm] protocol: tcp or sctp

  /// [heartbeat] dead_threshold: samples, 3..254. o2hb_dead_threshold_set() drops 2 and less without an
  /// error; with 3 the negotiation timer equals the 2 s beat, and every beat reports a hung write.
  unsigned dead_threshold = 4;

  /// [o2net] in whole milliseconds. The kernel refuses keepalive >= idle at each single write. So when
  /// lowering its defaults (30 s, 2 s), write keepalive_delay_ms first; when raising them, idle_timeout_ms
  /// first (o2nm_cluster_*_store() in nodemanager.c). Writes work only before the first peer connects.
  Duration idle_timeout = 4s;     ///< 500 ms..10 min
  Duration keepalive_delay = 1s;  ///< 50 ms..10 min, less than idle_timeout
  Duration reconnect_delay = 1s;  ///< 50 ms..10 min

  /// threshold x 2 s without a change in a peer's slot: the peer is dead (o2hb_check_slot()). Also the
  /// hb_dead_ms that each node writes into its slot for the others to compare (o2hb_prepare_block()).
  Duration dead_time() const { return dead_threshold * heartbeat_period; }
  /// Earliest time after a node's death that a survivor may declare it dead: the last write may be one period
  /// old by then. Counted from the last write, that is dead_time().
  Duration dead_earliest() const { return dead_time() - heartbeat_period; }
  /// Latest time after a node's last write that a survivor declares it dead: the sample that still sees a
  /// change comes one beat after the write, then threshold beats follow. Each beat is a 2 s msleep with timer
  /// slack.
  Duration dead_latest() const {
    return (dead_threshold + 1) * (heartbeat_period + timer_slack(heartbeat_period));
  }
  /// (threshold - 1) x 2 s after its last good write a node fences itself. O2HB_MAX_WRITE_TIMEOUT_MS, armed
  /// by o2hb_arm_timeout(); also the O2HB_MAX_WRITE_TIMEOUT that nodes compare in the o2net handshake.
  Duration write_timeout() const { return (dead_threshold - 1) * heartbeat_period; }
  Duration write_timeout_latest() const { return write_timeout() + timer_slack(write_timeout()); }
  /// (threshold + 2) x 2 s after a connection is lost, a peer that still beats counts as "still up" and
  /// quorum is decided. O2NET_QUORUM_DELAY_MS in tcp_internal.h, queued by o2net_idle_timer() and
  /// o2net_set_nn_state().
  Duration still_up_delay() const { return (dead_threshold + 2) * heartbeat_period; }
  /// A node that is cut off without a reset packet decides quorum between these two times after the cut. The
  /// idle timer starts at the last message received (o2net_sc_postpone_idle()), at most one keepalive before
  /// the cut.
  Duration quorum_decision_earliest() const { return idle_timeout - keepalive_delay + still_up_delay(); }
  Duration quorum_decision_latest() const {
    return idle_timeout + timer_slack(idle_timeout) + still_up_delay() + timer_slack(still_up_delay());
  }
};

/// Says in one line why `options` cannot be used as Topology::format; empty when they can.
std::string format_error(const std::string& options);

/// Returns the address of a node on the cluster Ethernet, 10.77.0.N.
std::string node_address(int node);

/// For run.json: the values as the file spells them, derived times in seconds under "derived".
void to_json(nlohmann::json& out, const Topology& topology);

}  // namespace o2lab
