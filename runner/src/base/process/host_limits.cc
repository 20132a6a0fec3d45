// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/host_limits.h"

#include <fmt/ranges.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "base/text/strings.h"

namespace o2lab {

namespace {

/// Returns word `index` of a file as a number; nothing for "max", -1 or a missing file.
std::optional<uint64_t> number_in_file(const fs::path& file, size_t index = 0) {
  const std::vector<std::string> words = split_words(read_file_or_empty(file));
  return index < words.size() ? parse_number<uint64_t>(words[index]) : std::nullopt;
}

/// Returns the number after the word `key` in a file such as memory.stat, or 0.
uint64_t number_after_key(const fs::path& file, const std::string& key) {
  const std::vector<std::string> words = split_words(read_file_or_empty(file));
  for (size_t i = 0; i + 1 < words.size(); ++i)
    if (words[i] == key) return parse_number<uint64_t>(words[i + 1]).value_or(0);
  return 0;
}

void apply_cpu_quota(CgroupLimits& limits, std::optional<uint64_t> quota, std::optional<uint64_t> period) {
  if (!quota || period.value_or(0) == 0) return;
  const auto cpus = static_cast<int>(std::clamp<uint64_t>((*quota + *period - 1) / *period, 1, 1 << 20));
  limits.cpus = std::min(cpus, limits.cpus.value_or(cpus));
}

void apply_memory_limit(CgroupLimits& limits, const fs::path& group, const char* limit_file,
                        const char* usage_file, const std::string& stat_prefix) {
  const std::optional<uint64_t> limit = number_in_file(group / limit_file);
  if (!limit) return;
  const uint64_t cache = number_after_key(group / "memory.stat", stat_prefix + "active_file") +
                         number_after_key(group / "memory.stat", stat_prefix + "inactive_file");
  const uint64_t usage = number_in_file(group / usage_file).value_or(0);
  const uint64_t free = *limit - std::min(*limit, usage - std::min(usage, cache));
  limits.free_memory = std::min(free, limits.free_memory.value_or(free));
}

/// A group has the files of only one cgroup version, so this function can try those of both.
void apply_limits_of_group(CgroupLimits& limits, const fs::path& group) {
  apply_cpu_quota(limits, number_in_file(group / "cpu.max"), number_in_file(group / "cpu.max", 1));
  apply_cpu_quota(limits, number_in_file(group / "cpu.cfs_quota_us"),
                  number_in_file(group / "cpu.cfs_period_us"));
  apply_memory_limit(limits, group, "memory.max", "memory.current", "");
  apply_memory_limit(limits, group, "memory.high", "memory.current", "");
  apply_memory_limit(limits, group, "memory.limit_in_bytes", "memory.usage_in_bytes", "total_");
}

CgroupLimits own_cgroup_limits() {
  return read_cgroup_limits(read_file_or_empty("/proc/self/cgroup"), "/sys/fs/cgroup");
}

/// Returns the CPUs of the affinity mask; empty if the mask cannot be read.
std::vector<size_t> cpus_in_affinity_mask() {
  std::vector<cpu_set_t> mask(8);  // the kernel supports up to 8192 CPUs
  const size_t bytes = mask.size() * sizeof(cpu_set_t);
  std::vector<size_t> cpus;
  if (::sched_getaffinity(0, bytes, mask.data()) != 0) return cpus;
  for (size_t cpu = 0; cpu < bytes * 8; ++cpu)
    if (CPU_ISSET_S(cpu, bytes, mask.data())) cpus.push_back(cpu);
  return cpus;
}

}  // namespace

CgroupLimits read_cgroup_limits(const std::string& membership, const fs::path& mount_point) {
  CgroupLimits limits;
  for (const std::string& line : split_lines(membership)) {
    // A line is ID:CONTROLLERS:PATH. The list of controllers is empty for cgroup v2.
    const std::vector<std::string> fields = split_at(line, ':');
    if (fields.size() < 3) continue;
    // A container may have its own group mounted as the root, while PATH is still the path on the host.
    fs::path group = mount_point / fields[1];
    apply_limits_of_group(limits, group);
    for (const fs::path& name :
         fs::path(line.substr(fields[0].size() + fields[1].size() + 2)).relative_path())
      apply_limits_of_group(limits, group /= name);
  }
  return limits;
}

int usable_cpu_count() {
  const auto in_mask = static_cast<int>(cpus_in_affinity_mask().size());
  const int cpus = in_mask > 0 ? in_mask : static_cast<int>(::sysconf(_SC_NPROCESSORS_ONLN));
  return std::max(1, std::min(cpus, own_cgroup_limits().cpus.value_or(cpus)));
}

uint64_t available_memory() {
  const uint64_t on_machine = number_after_key("/proc/meminfo", "MemAvailable:") << 10;
  return std::min(on_machine, own_cgroup_limits().free_memory.value_or(on_machine));
}

std::string restricted_cpu_list() {
  const std::vector<size_t> cpus = cpus_in_affinity_mask();
  return std::ssize(cpus) >= ::sysconf(_SC_NPROCESSORS_ONLN) ? "" : fmt::format("{}", fmt::join(cpus, ","));
}

}  // namespace o2lab
