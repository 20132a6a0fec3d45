// SPDX-License-Identifier: GPL-2.0-or-later
// Takes simultaneous memory dumps (vmcores) of several nodes.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/clock.h"
#include "vm/hypervisor.h"

namespace o2lab {

/// Returns the file name of a node's dump, such as "node2.vmcore".
std::string memory_dump_name(int node);

struct MemoryDumpResults {
  std::map<int, std::string> error_by_node;  ///< nodes without a dump, each with the reason in one line
  Duration pause_time_spread{};  ///< time between pausing the first node and pausing the last node
  Duration total_time{};
};

/// Dumps the memory of these domains (by node number) at one instant, each to its own file in `dir`. All
/// domains are paused before the first dump starts, and those that were running resume after the last dump. A
/// QEMU that does not respond within `limit` (40 s for pausing) is killed, because libvirt would wait for it
/// for ever. Never throws; a node that fails does not affect the others.
///
/// QEMU finishes pausing only when all disk requests have completed. So `bypass_disk_faults` is called with
/// true when all vCPUs have stopped, to release held requests, and with false before any vCPU runs again.
MemoryDumpResults dump_memory(const std::map<int, Domain*>& domains, const fs::path& dir,
                              const std::function<void(bool)>& bypass_disk_faults = {},
                              Duration limit = 120s) noexcept;

}  // namespace o2lab
