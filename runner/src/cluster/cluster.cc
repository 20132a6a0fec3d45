// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/cluster.h"

#include "base/error.h"
#include "base/parallel.h"
#include "base/process/cpu_time.h"
#include "cluster/direct_link.h"
#include "cluster/guest_memory.h"
#include "cluster/node_requirements.h"
#include "cluster/suite_disk.h"
#include "cluster/volume_disks.h"
#include "disk/nbdkit_disk_path.h"
#include "kernel/build_record.h"
#include "kernel/kernel_abilities.h"

namespace o2lab {

const KernelBuild& kernel_of(const ClusterPlan& plan, int node) {
  const auto own = plan.kernels.find(node);
  return own == plan.kernels.end() ? *plan.kernel : *own->second;
}

NodePlan node_plan(const ClusterPlan& plan, int number) {
  const KernelBuild& kernel = kernel_of(plan, number);
  NodePlan node;
  node.number = number;
  node.run_id = plan.run_id;
  node.kernel = &kernel;
  node.image = plan.image;
  node.memory_mib = std::max(static_cast<unsigned>(plan.topology.memory >> 20), kernel.least_memory_mib);
  node.vcpus = static_cast<unsigned>(plan.topology.vcpus);
  node.watchdog = plan.topology.watchdog;
  node.accel = plan.accel;
  node.clock = plan.clock;
  node.runtime_dir = plan.runtime_dir;
  node.console_log = plan.log_dir / fmt::format("node{}.console", number);
  node.extra_cmdline = plan.extra_cmdline;
  for (const std::string& parameter : plan.topology.requirements.cmdline)
    node.extra_cmdline += (node.extra_cmdline.empty() ? "" : " ") + parameter;
  node.record = plan.record;
  node.numbers = plan.topology.numbers;
  if (plan.topology.host_power) node.power_socket = HostPower::socket(plan.runtime_dir, number);
  return node;
}

Cluster::Cluster(const NodeServices& services, ClusterPlan plan, LeftoverRecord* record)
    : services_(services),
      plan_(std::move(plan)),
      disk_paths_per_node_(plan_.naive_disk ? 0 : plan_.volumes),
      leftover_record_(record),
      network_(services.events, plan_.runtime_dir) {
  if (plan_.nodes > plan_.topology.nodes)
    fail(ErrorKind::input, "topology {} has {} nodes, but {} are needed", plan_.topology.name,
         plan_.topology.nodes, plan_.nodes);
  if (plan_.naive_disk && plan_.topology.storage != kPlainStorage)
    fail(ErrorKind::input, "--naive-disk works only with --storage {}", kPlainStorage);
  for (int volume = 0; volume < plan_.volumes; ++volume)
    disks_.push_back(
        std::make_unique<SharedDisk>(plan_.disk_dir / Checkpoint::disk_name(volume),
                                     storage_of(plan_.topology).disk_bytes(plan_.topology.disk_size)));
  make_disk_paths();
  savable_memory_.resize(static_cast<size_t>(plan_.nodes));
  if (!plan_.record && plan_.nodes == 2)
    direct_link_ = std::make_unique<DirectLink>(plan_.runtime_dir / "wire");
  for (int number = 1; number <= plan_.nodes; ++number) network_.add_port(number);
  for (int number = 1; number <= plan_.nodes; ++number) {
    std::vector<Disk> disks;
    for (int volume = 0; volume < plan_.volumes; ++volume)
      for (Disk& device : disk_specs_for_node(number, volume)) disks.push_back(std::move(device));
    if (const std::optional<Disk> suite = suite_disk(plan_.topology)) disks.push_back(*suite);
    if (number == 1)
      for (Disk& disk : private_disks(plan_.topology, plan_.disk_dir)) {
        SharedDisk(disk.path, kPrivateDiskBytes).keep();
        disks.push_back(std::move(disk));
      }
    NodePlan node = node_plan(plan_, number);
    node.disks = std::move(disks);
    node.cluster_socket = network_.port(number).socket;
    if (direct_link_) direct_link_->attach(node);
    nodes_.push_back(std::make_unique<Node>(services_, std::move(node)));
  }
  if (!plan_.topology.host_power) return;
  host_power_ =
      std::make_unique<HostPower>(*services_.readers, *services_.events, plan_.runtime_dir, plan_.nodes,
                                  PowerActions{[this](int number) { return node(number).running(); },
                                               [this](int number) { node(number).fence(); },
                                               [this](int number) { start(node(number)); }});
}

std::string disk_log_name(int node, int volume) {
  return volume == 0 ? fmt::format("disk-node{}.log", node) : fmt::format("disk{}-node{}.log", volume, node);
}

Cluster::~Cluster() {
  host_power_.reset();
  on_each(nodes(), [this](Node& node) {
    try {
      node.power_off();
    } catch (const std::exception& error) {
      services_.events->add(node.number(), event_type::kPowerOffFailed, {{"error", error.what()}});
    }
  });
  nodes_.clear();
  std::error_code ignored;
  for (const Disk& disk : private_disks(plan_.topology, plan_.disk_dir)) fs::remove(disk.path, ignored);
}

void Cluster::make_disk_paths() {
  const auto volumes = static_cast<size_t>(disk_paths_per_node_);
  disk_paths_.resize(static_cast<size_t>(plan_.nodes));
  for (auto& of_node : disk_paths_) of_node.resize(volumes);
  run_in_parallel(disk_paths_.size() * volumes, [&](size_t index) {
    const size_t node = index / volumes;
    const size_t volume = index % volumes;
    disk_paths_[node][volume] = make_disk_path(static_cast<int>(node) + 1, static_cast<int>(volume));
  });
}

std::vector<Disk> Cluster::disk_specs_for_node(int node, int volume) {
  if (volume >= disk_paths_per_node_)
    return {{Disk::Kind::raw_file, disk(volume).path(), StorageRow().serial(volume)}};
  return scsi_devices_of_volume(
      plan_.topology, volume,
      disk_paths_.at(static_cast<size_t>(node - 1)).at(static_cast<size_t>(volume))->socket());
}

std::unique_ptr<DiskPath> Cluster::make_disk_path(int node, int volume) {
  NbdkitDiskPath::Options options;
  options.node = node;
  options.disk = volume;
  options.file = disks_[static_cast<size_t>(volume)]->path();
  options.sockets = plan_.runtime_dir;
  options.clock_file = plan_.clock.file;
  options.sector_bytes = storage_of(plan_.topology).sector_bytes;
  const int paths = storage_of(plan_.topology).paths;
  for (int unit = volume * paths; unit < (volume + 1) * paths; ++unit)
    options.units.push_back(static_cast<size_t>(unit));
  if (plan_.record) options.log_file = plan_.log_dir / disk_log_name(node, volume);
  options.messages = plan_.runtime_dir / fmt::format("nbdkit-node{}-{}.err", node, volume);
  auto path = std::make_unique<NbdkitDiskPath>(options, services_.events);
  const std::lock_guard lock(pids_mutex_);  // nodes are powered on in parallel
  if (leftover_record_ != nullptr) leftover_record_->add(path->pid());
  disk_path_pids_.push_back(path->pid());
  return path;
}

Node& Cluster::node(int number) {
  if (number < 1 || number > plan_.nodes)
    fail(ErrorKind::input, "node {}: this cluster has nodes 1 to {}", number, plan_.nodes);
  return *nodes_[static_cast<size_t>(number - 1)];
}

std::vector<Node*> Cluster::nodes() {
  std::vector<Node*> out;
  for (const auto& node : nodes_) out.push_back(node.get());
  return out;
}

std::vector<Node*> Cluster::running_nodes() {
  std::vector<Node*> out;
  for (const auto& node : nodes_)
    if (node->running()) out.push_back(node.get());
  return out;
}

SharedDisk& Cluster::disk(int volume) {
  if (volume < 0 || volume >= plan_.volumes)
    fail(ErrorKind::input, "volume {}: the last volume of this cluster is {}", volume, plan_.volumes - 1);
  return *disks_[static_cast<size_t>(volume)];
}

uint64_t Cluster::volume_offset() const {
  return storage_of(plan_.topology).volume_offset;
}

DiskPath& Cluster::path(int number, int volume) {
  if (disk_paths_per_node_ < plan_.volumes)
    fail(ErrorKind::input, "node {}: disk faults need a disk path, and --naive-disk creates none", number);
  disk(volume);  // rejects a volume that does not exist
  return *disk_paths_.at(static_cast<size_t>(node(number).number() - 1)).at(static_cast<size_t>(volume));
}

Duration Cluster::boot_limit() const {
  // Measured under TCG on two loaded cores: one node boots in 1.3 s, and each further node adds 0.6 s. KASAN
  // takes five times as long. Two KASAN nodes took more than 80 s at a load average of 25.
  bool slow = false;
  for (int node = 1; node <= plan_.nodes; ++node) {
    const KernelBuild& kernel = kernel_of(plan_, node);
    const BuildRecord record = build_record_of(kernel);
    // A kernel with the user's configuration has any number of drivers.
    slow = slow || record.is_binary || record.flavour.value_or("").starts_with("custom") ||
           abilities_of(kernel).min_memory_mib > 0;
  }
  return (60s + 10s * plan_.nodes) * (slow ? 3 : 1);
}

HostPower& Cluster::host_power() {
  if (!host_power_)
    fail(ErrorKind::input, "topology {} has no power switch: it needs node.host_power = true",
         plan_.topology.name);
  return *host_power_;
}

void Cluster::power_on(Node& node, const SavedNode& saved) {
  for (int volume = 0; volume < disk_paths_per_node_; ++volume) {
    std::unique_ptr<DiskPath>& disk_path =
        disk_paths_.at(static_cast<size_t>(node.number() - 1)).at(static_cast<size_t>(volume));
    // nbdkit 1.32 may abort when it replies to a QEMU that has exited (raw_send_socket() in
    // server/connections.c).
    if (!disk_path->alive()) {
      disk_path.reset();  // the replacement needs the same sockets
      disk_path = make_disk_path(node.number(), volume);
    }
    if (disk_path->faulty()) disk_path->discard_all_writes();  // requests from before the reboot
    disk_path->heal();
  }
  if (direct_link_)
    direct_link_->wait_until_connectable(*services_.hub, node.number(), Deadline::in_host_time(boot_limit()));
  node.power_on(saved);
  if (leftover_record_ != nullptr && node.domain().pid() > 0) leftover_record_->add(node.domain().pid());
}

void Cluster::boot(const std::vector<Node*>& nodes) {
  const Deadline deadline = Deadline::in_host_time(boot_limit());
  on_each(nodes, [&](Node& node) {
    start(node);
    wait_ready(node, deadline);
    attach_volumes(plan_, node, *services_.hub);
  });
}

void Cluster::wait_booted(const std::vector<Node*>& nodes) {
  const Deadline deadline = Deadline::in_host_time(boot_limit());
  on_each(nodes, [&](Node& node) {
    wait_ready(node, deadline);
    attach_volumes(plan_, node, *services_.hub);
  });
}

void Cluster::wait_ready(Node& node, Deadline deadline) {
  node.wait_ready(deadline);
  apply_requirements(node, plan_.topology.requirements);
  if (after_boot_) after_boot_(node);
}

void Cluster::heal() {
  network_.clear_policies();
  for (Node* node : running_nodes())
    if (node->resume_if_paused()) services_.events->add(node->number(), event_type::kNodeResumed);
  for (int number = 1; number <= plan_.nodes; ++number)
    for (int volume = 0; volume < disk_paths_per_node_; ++volume) release_disk(number, volume);
}

// The in-flight requests of a dead node are dropped, as if its cable had been cut. If they completed now,
// they would be writes after the fence. The path is reset when the node boots.

void Cluster::release_disk(int number, int volume) {
  DiskPath& disk_path = path(number, volume);
  if (!disk_path.alive()) return;
  if (!node(number).running() && disk_path.faulty())
    disk_path.discard_all_writes();
  else
    disk_path.heal();
}

void Cluster::end_disk_fault(int number, int volume, int rule) {
  DiskPath& disk_path = path(number, volume);
  if (!disk_path.alive()) return;
  if (!node(number).running()) disk_path.lose_writes();
  disk_path.clear(rule);
}

std::vector<WriteCache::Loss> Cluster::cut_disk_power(double probability, uint64_t seed) {
  if (!running_nodes().empty())
    fail(ErrorKind::infra, "cannot cut the power of the disks while nodes are running");
  // Restart the disk paths (nbdkit processes), because their sockets may still hold requests of dead nodes.
  disk_paths_.clear();
  make_disk_paths();
  std::vector<WriteCache::Loss> out;
  for (const auto& disk : disks_)
    out.push_back(
        WriteCache(disk->path())
            .simulate_power_loss(probability, seed + out.size(), storage_of(plan_.topology).sector_bytes));
  return out;
}

void Cluster::bypass_disk_holds(bool on) {
  for (const Node* node : running_nodes())
    for (int volume = 0; volume < disk_paths_per_node_; ++volume)
      if (DiskPath& one = path(node->number(), volume); one.alive() && one.faulty()) one.bypass_holds(on);
}

Duration Cluster::cpu_time() const {
  Duration sum = Duration::zero();
  for (const auto& node : nodes_) sum += node->cpu_time();
  return sum;
}

Duration Cluster::disk_paths_cpu_time() const {
  Duration sum = Duration::zero();
  for (const pid_t pid : disk_path_pids_) sum += cpu_time_of(pid).value_or(Duration::zero());
  return sum;
}

void wait_ended(WaitHub& hub, Node& node, const std::string& program, Duration limit) {
  hub.wait(
      fmt::format("{} on {} to end", program, node.name()), Deadline::in(limit),
      [&] {
        const std::string left = node.run("pidof " + program).out;
        return PredicateResult{left.empty(), "it runs: " + left};
      },
      200ms, WaitHub::Ask::polled);
}

}  // namespace o2lab
