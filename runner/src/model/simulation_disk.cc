// SPDX-License-Identifier: GPL-2.0-or-later
// A simulated node's paths to the heartbeat regions, with the faults of runner/nbdkit/filter.cc.
#include "model/simulation.h"

namespace o2lab::model {

namespace {

bool affects_request(const Change& fault, int node, int region, bool is_write) {
  return fault.node == node && fault.action.regions[region] &&
         (is_write ? fault.action.writes : fault.action.reads);
}

}  // namespace

Simulation::ActiveFault* Simulation::disk_fault(const SimulatedNode& node, int region, Verb verb,
                                                bool is_write) {
  for (ActiveFault& fault : faults_)
    if (fault.change.action.verb == verb && affects_request(fault.change, node.number, region, is_write))
      return &fault;
  return nullptr;
}

void Simulation::schedule_io(SimulatedNode& node, int region) {
  const auto completion = [&](Duration began, bool is_write) {
    if (disk_fault(node, region, Verb::disk_hang, is_write) != nullptr) return kNever;
    Duration at = node.paused_since.value_or(now_);
    for (const ActiveFault& fault : faults_)
      if (fault.change.action.verb == Verb::disk_delay &&
          affects_request(fault.change, node.number, region, is_write))
        at = std::max(at, std::max(began, fault.began) + fault.change.action.by);
    return at + up_to(lag_ / 2);
  };
  const RegionState& state = node.regions[region];
  if (state.heartbeat_io_began)
    node.timers.set(Timer::heartbeat_io, region, completion(*state.heartbeat_io_began, state.is_writing));
  if (state.start_io_began)
    node.timers.set(Timer::start_io, region, completion(*state.start_io_began, false));
}

std::optional<PerNode<Block>> Simulation::read_blocks(SimulatedNode& node, int region) {
  if (disk_fault(node, region, Verb::disk_fail, false) != nullptr) return std::nullopt;
  PerNode<Block> blocks = disk_[region];
  if (ActiveFault* stale = disk_fault(node, region, Verb::disk_stale, false))
    for (int peer = 1; peer <= shape_.nodes; ++peer) {
      std::optional<Block>& cached = stale->stale_blocks[region][peer];
      cached = blocks[peer] = cached.value_or(blocks[peer]);
    }
  if (disk_fault(node, region, Verb::disk_corrupt, false) != nullptr)
    for (Block& block : blocks) block.is_damaged = true;
  return blocks;
}

bool Simulation::write_block(SimulatedNode& node, int region, Block block) {
  if (disk_fault(node, region, Verb::disk_fail, true) != nullptr) return false;
  if (ActiveFault* stale = disk_fault(node, region, Verb::disk_stale, true))
    stale->stale_blocks[region][node.number] = block;
  block.is_damaged = disk_fault(node, region, Verb::disk_corrupt, true) != nullptr;
  if (disk_fault(node, region, Verb::disk_drop, true) == nullptr) disk_[region][node.number] = block;
  return true;
}

}  // namespace o2lab::model
