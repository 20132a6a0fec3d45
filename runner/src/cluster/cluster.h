// SPDX-License-Identifier: GPL-2.0-or-later
// A cluster of virtual machines with its shared disks and its Ethernet switch.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "base/leftovers.h"
#include "cluster/checkpoint.h"
#include "cluster/host_power.h"
#include "cluster/node.h"
#include "cluster/topology.h"
#include "disk/disk_path.h"
#include "disk/shared_disk.h"
#include "disk/write_cache.h"
#include "net/switch.h"

namespace o2lab {

class DirectLink;
class GuestMemory;

/// The configuration of a cluster.
struct ClusterPlan {
  Topology topology;
  int nodes = 3;  ///< at most topology.nodes
  int volumes = 1;
  const KernelBuild* kernel = nullptr;
  std::map<int, const KernelBuild*> kernels;  ///< per-node overrides of `kernel`
  const ImageBuild* image = nullptr;
  Accel accel = Accel::tcg;
  NodeClock clock;
  std::string run_id;
  fs::path runtime_dir;       ///< directory for sockets
  fs::path disk_dir;          ///< directory for the sparse shared disk images
  fs::path log_dir;           ///< directory for nodeN.console and disk-nodeN.log
  std::string extra_cmdline;  ///< appended to the kernel command line of every node
  /// Whether frames, disk requests and trace events are recorded. Cases and audits need that. The benchmark
  /// turns it off to measure the overhead; a two-node cluster then also bypasses the switch.
  bool record = true;
  bool savable = false;  ///< keep each node's RAM where Cluster::save() can read it
  /// By node number, the base checkpoints (see Checkpoint) from which nodes start instead of booting.
  std::map<int, SavedNode> bases;
  /// Makes QEMU open the disk images itself with cache=none, without disk paths. QEMU then uses 4 KiB
  /// read-modify-write cycles on the sparse file. Concurrent writes of different nodes to adjacent sectors
  /// can then be lost. A self-test uses this to show that the storage case detects such a loss.
  bool naive_disk = false;
};

/// Returns the kernel that node number `node` boots.
const KernelBuild& kernel_of(const ClusterPlan& plan, int node);

/// Returns the plan of one node. Its disks and its cluster network socket are not set yet.
NodePlan node_plan(const ClusterPlan& plan, int number);

/// The nodes, the shared disks with one path per node and disk, and the Ethernet between the nodes. The
/// object owns every process that it starts.
class Cluster {
 public:
  /// Creates the disks, disk paths and switch ports. The nodes stay powered off. If `record` is not null, it
  /// receives the PID of every process, for the cleanup after a crash.
  Cluster(const NodeServices& services, ClusterPlan plan, LeftoverRecord* record);
  ~Cluster();

  const ClusterPlan& plan() const { return plan_; }
  const Topology& topology() const { return plan_.topology; }
  int size() const { return plan_.nodes; }
  Node& node(int number);
  std::vector<Node*> nodes();
  /// Returns the nodes that are powered on and have not died.
  std::vector<Node*> running_nodes();
  SharedDisk& disk(int volume = 0);
  /// Returns the byte of each disk at which its volume starts.
  uint64_t volume_offset() const;
  /// Enlarges the disk of a volume to `bytes`, and notifies the running nodes. Throws ErrorKind::input unless
  /// the storage set-up is "growing" and no running node has a fault on that disk.
  void grow_disk(int volume, uint64_t bytes);
  /// Returns the connection of a node to the disk of a volume. With multipath, it carries both paths.
  DiskPath& path(int node, int volume = 0);
  Switch& network() { return network_; }
  /// Returns the power switch that fence agents use. Throws ErrorKind::input if the topology has none.
  HostPower& host_power();

  /// Sets a function that is called for each node once it has booted, before boot() returns. Calls for
  /// different nodes run in parallel.
  void after_boot(std::function<void(Node&)> work) { after_boot_ = std::move(work); }
  /// Powers on these nodes in parallel and waits until all answer SSH.
  void boot(const std::vector<Node*>& nodes);
  /// Waits until these nodes answer SSH, after the power switch has turned them on.
  void wait_booted(const std::vector<Node*>& nodes);
  /// Makes a powered-off node boot ClusterPlan::kernel from now on, instead of its per-node kernel.
  void upgrade(Node& node) { node.set_kernel(*plan_.kernel); }
  /// Saves a consistent checkpoint to ClusterPlan::disk_dir and powers the cluster off. The cluster must have
  /// been booted with ClusterPlan::savable. No fault may be active, and no other thread may use the nodes.
  void save();
  /// Saves one node as the base checkpoint `to` and powers the node off. The cluster must have been booted
  /// with ClusterPlan::savable and without volumes.
  void save_base(Node& node, const Checkpoint& to);
  /// Restores all nodes from a checkpoint of the same plan and waits until they answer SSH. The disks must
  /// not have been used yet. The result equals a cluster started in this run, except that the startup is not
  /// recorded. `delays` postpones the resumption of single nodes, by node number; to the other nodes they are
  /// silent for that time.
  void restore(const Checkpoint& from, const std::map<int, Duration>& delays = {});
  /// Removes every fault from a node's path to a volume. If the node is dead, its in-flight requests are
  /// dropped.
  void release_disk(int node, int volume = 0);
  /// Removes one fault from a node's path to a volume. `rule` is the value that DiskPath::set() returned for
  /// the fault. If the node is dead, its in-flight writes are dropped.
  void end_disk_fault(int node, int volume, int rule);
  /// With `on`, temporarily lets the disk requests of running nodes pass the injected faults that block them.
  /// Without `on`, the faults apply again. See DiskPath::lift().
  void bypass_disk_holds(bool on);
  void lift_disks(bool on) { bypass_disk_holds(on); }  ///< name in earlier releases
  /// Simulates a power loss of the shared disks (see WriteCache::lose()), which also drops all in-flight
  /// requests. All nodes must be off. Returns the lost writes of each disk.
  std::vector<WriteCache::Loss> cut_disk_power(double probability, uint64_t seed);
  /// Removes every disk and network fault, and resumes paused or throttled nodes. Clock faults are not
  /// undone, because the case is over.
  void heal();
  /// Returns the timeout for booting the nodes of this cluster.
  Duration boot_limit() const;
  /// Returns the CPU time that all QEMU processes have used so far.
  Duration cpu_time() const;
  /// Returns the CPU time that the nbdkit processes of the disk paths have used so far.
  Duration disk_paths_cpu_time() const;
  Duration paths_cpu_time() const { return disk_paths_cpu_time(); }  ///< name in earlier releases

 private:
  /// Creates the disk path, an nbdkit process that can inject faults, from each node to each volume.
  void make_disk_paths();
  std::vector<Disk> disk_specs_for_node(int node, int volume);
  std::unique_ptr<DiskPath> make_disk_path(int node, int volume);
  /// Removes the faults from the node's disk paths and starts its QEMU.
  void power_on(Node& node, const SavedNode& saved = {});
  /// Boots the node, or resumes it from its base. Does not wait for the guest.
  void start(Node& node);
  /// Waits until the node answers SSH, then calls the after_boot() function.
  void wait_ready(Node& node, Deadline deadline);

  NodeServices services_;
  ClusterPlan plan_;
  /// The number of disk paths (nbdkit processes) of each node: one per volume, or 0 if QEMU opens the disk
  /// images itself (ClusterPlan::naive_disk).
  const int disk_paths_per_node_;
  LeftoverRecord* leftover_record_;
  Switch network_;
  std::unique_ptr<DirectLink> direct_link_;  ///< null if the nodes use the switch
  std::vector<std::unique_ptr<SharedDisk>> disks_;
  std::vector<std::vector<std::unique_ptr<DiskPath>>> disk_paths_;  ///< indexed by node, then by volume
  std::mutex pids_mutex_;
  std::vector<pid_t> disk_path_pids_;
  std::vector<std::unique_ptr<GuestMemory>> savable_memory_;  ///< indexed by node; see ClusterPlan::savable
  std::vector<std::unique_ptr<Node>> nodes_;
  std::function<void(Node&)> after_boot_;
  std::unique_ptr<HostPower> host_power_;  ///< declared last, so that it is destroyed before nodes_
};

/// Returns the file name, within ClusterPlan::log_dir, of the request log of a node's path to a volume.
std::string disk_log_name(int node, int volume);

/// Calls `work` for every node in parallel. If any calls throw, throws one error with all messages and the
/// kind of the first error.
void on_each(const std::vector<Node*>& nodes, const std::function<void(Node&)>& work);

/// Waits until no process named `program` runs on the node.
void wait_ended(WaitHub& hub, Node& node, const std::string& program, Duration limit);

}  // namespace o2lab
