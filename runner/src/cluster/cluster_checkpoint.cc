// SPDX-License-Identifier: GPL-2.0-or-later
// The methods of Cluster that save nodes to checkpoints and start nodes from them.
#include "base/error.h"
#include "base/files/archive.h"
#include "base/time/pass_time.h"
#include "cluster/cluster.h"
#include "cluster/guest_memory.h"
#include "disk/sparse_file.h"

namespace o2lab {

namespace {

/// A node that restarts from its base stays off for this time, so that its peers miss it for about as long
/// as if it booted.
constexpr Duration kEmulatedBootTime = 3s;

std::unique_ptr<GuestMemory> new_memory_for(const Node& node) {
  return std::make_unique<GuestMemory>(uint64_t{node.plan().memory_mib} << 20);
}

void link_or_copy_file(const fs::path& from, const fs::path& to) {
  std::error_code error;
  fs::create_hard_link(from, to, error);
  if (error) write_without_zeros(open_to_read(from).get(), to);
}

/// Replaces the blocks of zeros in a disk image by holes. A new volume consists mostly of zeroed journals,
/// which every case would otherwise copy.
void drop_zero_blocks(const fs::path& image) {
  const UniqueFd original = open_to_read(image);
  fs::remove(image);
  write_without_zeros(original.get(), image);
}

}  // namespace

void Cluster::start(Node& node) {
  const auto base = plan_.bases.find(node.number());
  const bool is_upgraded = &node.kernel() != &kernel_of(plan_, node.number());
  // The power switch must answer a fence agent at once. On the stack dlm, the agent only powers nodes off,
  // and a restart waits for that.
  const bool may_be_fenced =
      plan_.topology.host_power && plan_.topology.stack != "dlm" && node.incarnation() > 0;
  const bool boots = base == plan_.bases.end() || is_upgraded || may_be_fenced;
  if (boots && !plan_.savable) return power_on(node);
  if (!boots && node.incarnation() > 0)
    sleep_interruptibly_until(*services_.hub, node.name() + " to restart", Clock::now() + kEmulatedBootTime);
  std::unique_ptr<GuestMemory> memory = new_memory_for(node);
  if (!boots) memory->load_image(base->second.memory);
  power_on(node, {memory->path(), boots ? fs::path() : base->second.devices});
  if (!boots) node.wake();
  if (plan_.savable) savable_memory_.at(static_cast<size_t>(node.number() - 1)) = std::move(memory);
}

void Cluster::save_base(Node& node, const Checkpoint& to) {
  const SavedNode files = to.base(node.number());
  node.disconnect();
  node.domain().suspend();
  node.save(files.devices);
  node.power_off();
  savable_memory_.at(static_cast<size_t>(node.number() - 1))->save_image(files.memory);
}

void Cluster::save() {
  const Checkpoint to{plan_.disk_dir, {}};
  const std::vector<Node*> all = nodes();
  on_each(all, [](Node& node) { node.disconnect(); });
  // Pause all nodes before saving any of them. The disks are consistent only when no node has requests in
  // flight.
  on_each(all, [](Node& node) { node.domain().suspend(); });
  on_each(all, [&](Node& node) { node.save(to.node(node.number()).devices); });
  on_each(all, [](Node& node) { node.power_off(); });
  on_each(all, [&](Node& node) {
    const int number = node.number();
    fs::path base_memory;
    if (const auto base = plan_.bases.find(number); base != plan_.bases.end()) {
      base_memory = to.base(number).memory;
      link_or_copy_file(base->second.memory, base_memory);
      link_or_copy_file(base->second.devices, to.base(number).devices);
    }
    savable_memory_.at(static_cast<size_t>(number - 1))->save_changes(base_memory, to.node(number).memory);
  });
  for (const auto& disk : disks_) {
    drop_zero_blocks(disk->path());
    disk->keep();
  }
}

void Cluster::restore(const Checkpoint& from, const std::map<int, Duration>& delays) {
  const Deadline deadline = Deadline::in_host_time(boot_limit());
  for (size_t volume = 0; volume < disks_.size(); ++volume)
    disks_[volume]->fill_from(from.disk(static_cast<int>(volume)));
  const std::vector<Node*> all = nodes();
  on_each(all, [&](Node& node) {
    const SavedNode files = from.node(node.number());
    const std::unique_ptr<GuestMemory> memory = new_memory_for(node);
    memory->load_changes(from.base(node.number()).memory, files.memory);
    power_on(node, {memory->path(), files.devices});
  });
  replay_events(from, *services_.events);
  // Resume the nodes in parallel, each after its entry in `delays`. Until a node resumes, its peers get no
  // heartbeats or messages from it.
  const TimePoint first = Clock::now();
  on_each(all, [&](Node& node) {
    const auto delay = delays.find(node.number());
    if (delay != delays.end())
      sleep_interruptibly_until(*services_.hub, node.name() + " to wake", first + delay->second);
    node.wake();
    wait_ready(node, deadline);
  });
}

}  // namespace o2lab
