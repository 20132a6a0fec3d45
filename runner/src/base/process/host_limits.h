// SPDX-License-Identifier: GPL-2.0-or-later
// The CPUs and memory that this process may use. In a container, a systemd unit or a Slurm job, they are less
// than the machine has.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// The tightest limits of a process's control groups and their ancestors. An empty value means no limit.
struct CgroupLimits {
  std::optional<int> cpus;              ///< the CPU quota, rounded up to whole CPUs
  std::optional<uint64_t> free_memory;  ///< bytes below the memory limit; the page cache counts as free
};

/// Reads the limits of cgroup v1 and v2. `membership` is the content of /proc/PID/cgroup, and `mount_point`
/// is the directory in which the hierarchies are mounted.
CgroupLimits read_cgroup_limits(const std::string& membership, const fs::path& mount_point);

/// Returns the number of CPUs that the affinity mask and the cgroup's quota allow; at least 1.
int usable_cpu_count();
/// Returns the bytes of memory that are available now, both on the machine and in the cgroup.
uint64_t available_memory();
/// Returns the CPUs of the affinity mask, such as "0,1,4", or an empty string if it has all online CPUs.
std::string restricted_cpu_list();

}  // namespace o2lab
