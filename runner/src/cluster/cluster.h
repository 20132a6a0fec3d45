// SPDX-License-Identifier: GPL-2.0-or-later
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

/// What a cluster is made of; NodeServices has what all nodes share.
struct ClusterPlan {
  Topology topology;
  int nodes = 3;  ///< at most topology.nodes
  int volumes = 1;
  const KernelBuild* kernel = nullptr;
  std::map<int, const KernelBuild*> kernels;  ///< nodes that run another kernel than `kernel`
  const ImageBuild* image = nullptr;
  Accel accel = Accel::tcg;
  NodeClock clock;
  std::string run_id;
  fs::path runtime_dir;       ///< sockets
  fs::path disk_dir;          ///< shared disk images (sparse)
  fs::path log_dir;           ///< nodeN.console, disk-nodeN.log
  std::string extra_cmdline;  ///< appended to the kernel command line of every node
  /// False: frames, disk requests and trace events are not recorded, and two nodes are connected without the
  /// switch, to measure what these cost. Cases, recorders and audits need true.
  bool record = true;
  bool savable = false;  ///< nodes keep their memory in disk_dir, for save()
  bool naive_disk =
      false;  ///< QEMU opens the image itself with cache=none: shows that the case for FACTS trap 1 can fail
};

/// The kernel of this node.
const KernelBuild& kernel_of(const ClusterPlan& plan, int node);

/// The plan of one node, without the endpoints of its disks and of its cluster port.
NodePlan node_plan(const ClusterPlan& plan, int number);

/// N nodes, their shared disks with one path per node, and the Ethernet between them. Owns every process that
/// it starts.
class Cluster {
 public:
  /// Creates disks, paths and ports; nodes stay off. `record` gets the PID of every process, for the clean-up
  /// after a crash; may be null.
  Cluster(const NodeServices& services, ClusterPlan plan, LeftoverRecord* record);
  ~Cluster();

  const ClusterPlan& plan() const { return plan_; }
  const Topology& topology() const { return plan_.topology; }
  int size() const { return plan_.nodes; }
  Node& node(int number);
  std::vector<Node*> nodes();
  /// Nodes that are powered on and still run.
  std::vector<Node*> running_nodes();
  SharedDisk& disk(int volume = 0);
  DiskPath& path(int node, int volume = 0);
  Switch& network() { return network_; }
  /// The power switch that guests reach; throws input when the topology has none.
  HostPower& host_power();

  /// `work` is called for each node that has booted, before boot() returns; for several nodes at the same
  /// time.
  void after_boot(std::function<void(Node&)> work) { after_boot_ = std::move(work); }
  /// Powers on these nodes in parallel and waits until all answer SSH.
  void boot(const std::vector<Node*>& nodes);
  /// Waits until these nodes answer SSH, after the power switch has turned them on.
  void wait_booted(const std::vector<Node*>& nodes);
  /// Makes a node that is off boot ClusterPlan::kernel from now on, instead of a kernel of its own.
  void upgrade(Node& node) { node.set_kernel(*plan_.kernel); }
  /// Saves a cluster that was booted with ClusterPlan::savable, and powers it off. disk_dir then has what
  /// restore() needs, all from the same moment. No fault may be in force, and nothing else may use the nodes.
  void save();
  /// Powers on all nodes from a checkpoint of the same plan and waits until all answer SSH. The disks must be
  /// unused. The nodes are then as if they had come there in this run, except that nothing was recorded on
  /// the way. `delays`: how much later than the others a node resumes, by number; the others see it silent
  /// for that time.
  void restore(const Checkpoint& from, const std::map<int, Duration>& delays = {});
  /// Ends every fault of a node's path to a volume. Requests that a dead node had in flight are dropped.
  void release_disk(int node, int volume = 0);
  /// The same for one fault; `rule` is what DiskPath::set() returned.
  void end_disk_fault(int node, int volume, int rule);
  /// Calls DiskPath::lift() for the paths of running nodes that have a fault.
  void lift_disks(bool on);
  /// The shared disks lose power, see WriteCache::lose(), and with it all requests that the nodes had in
  /// flight. All nodes must be off. Returns the loss of each disk.
  std::vector<WriteCache::Loss> cut_disk_power(double share, uint64_t seed);
  /// Ends every disk and network fault and resumes nodes that are paused or slowed. Clocks stay as they are,
  /// since the case is over.
  void heal();
  /// How long the nodes of this cluster may take to boot.
  Duration boot_limit() const;
  /// CPU time of all QEMUs so far.
  Duration cpu_time() const;
  /// CPU time of the processes that serve the disk paths so far.
  Duration paths_cpu_time() const;

 private:
  /// Makes the path of each node to each volume.
  void make_paths();
  Disk disk_of(int node, int volume);
  std::unique_ptr<DiskPath> make_path(int node, int volume);
  /// Heals its disk paths and starts QEMU.
  void power_on(Node& node, const SavedNode& saved = {});
  /// Waits until it answers SSH.
  void wait_ready(Node& node, Deadline deadline);

  NodeServices services_;
  ClusterPlan plan_;
  /// The number of volumes, or 0 if QEMU opens the disk images itself (ClusterPlan::naive_disk).
  const int paths_per_node_;
  LeftoverRecord* record_;
  Switch network_;
  std::unique_ptr<DirectLink> direct_link_;  ///< null if the nodes use the switch
  std::vector<std::unique_ptr<SharedDisk>> disks_;
  std::vector<std::vector<std::unique_ptr<DiskPath>>> paths_;  ///< indexed by node, then by volume
  std::mutex pids_mutex_;
  std::vector<pid_t> path_pids_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::function<void(Node&)> after_boot_;
  std::unique_ptr<HostPower> host_power_;  ///< declared last, as it uses the nodes
};

/// Name of the log of a node's path to a volume, in ClusterPlan::log_dir.
std::string disk_log_name(int node, int volume);

/// Calls `work` for every node in parallel. If some throw, one error names them all, with the kind of the
/// first.
void on_each(const std::vector<Node*>& nodes, const std::function<void(Node&)>& work);

/// Waits until no process of that name runs on the node.
void wait_ended(WaitHub& hub, Node& node, const std::string& program, Duration limit);

}  // namespace o2lab
