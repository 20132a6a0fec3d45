// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/mkfs_command.h"

#include <algorithm>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "stack/corosync.h"
#include "stack/dlm_line.h"
#include "stack/o2cb_files.h"
#include "stack/o2cb_script.h"
#include "storage/mkfs_options.h"

namespace o2lab {

namespace {

/// A small journal keeps formatting and replay short.
constexpr uint64_t kLabJournalBytes = 8 << 20;
constexpr uint64_t kLargestClusterBytes = 1 << 20;

bool has_huge_disks(const Topology& topology) {
  return topology.disk_size > 1ULL << 40;
}

/// True if -T chooses the cluster size. These types need a disk of 2 GiB for that.
bool is_type_with_large_clusters(const MkfsOptions& user) {
  return user.value("-T") == "vmstore" || user.value("-T") == "datafiles";
}

uint64_t block_bytes_of_format(const MkfsOptions& user) {
  return user.number("-b") > 0 ? user.number("-b") : 4096;
}

uint64_t cluster_bytes_of_format(const Topology& topology, const MkfsOptions& user) {
  if (user.number("-C") > 0) return user.number("-C");
  return has_huge_disks(topology) ? kLargestClusterBytes : 4096;
}

/// Returns the size of one journal. For -T, that is the most that mkfs.ocfs2 chooses.
uint64_t journal_bytes_of_format(const Topology& topology, const MkfsOptions& user) {
  if (user.journal_bytes() > 0) return user.journal_bytes();
  if (user.has("-T")) return (user.value("-T") == "mail" ? 256ULL : 128ULL) << 20;
  // mkfs.ocfs2 requires a journal of more than eight clusters.
  return cluster_bytes_of_format(topology, user) * 8 < kLabJournalBytes ? kLabJournalBytes
                                                                        : 2 * kLabJournalBytes;
}

uint64_t journal_count(const Topology& topology, const MkfsOptions& user) {
  const uint64_t slots = user.identity().slots;
  return slots > 0 ? slots : static_cast<uint64_t>(topology.slots);
}

/// Includes the quota change file that GFS2 has for each journal, if -c sets its size.
uint64_t bytes_of_all_journals(const Topology& topology, const MkfsOptions& user) {
  return journal_count(topology, user) * (journal_bytes_of_format(topology, user) + user.gfs2_size("-c"));
}

/// True if the superblock must not name a cluster. Such a name turns on the features clusterinfo and
/// extended-slotmap, which o2cb with local heartbeat does not need.
bool formats_without_cluster(const Topology& topology, const MkfsOptions& user) {
  const VolumeIdentity wanted = user.identity();
  if (wanted.is_local || topology.local_volumes) return true;
  if (stack_of(topology).o2cb != HeartbeatMode::disk || has_global_heartbeat(topology) ||
      !(wanted.stack + wanted.cluster + wanted.heartbeat).empty() || user.has_feature("clusterinfo"))
    return false;
  return !user.file_system.empty() || user.value("--fs-feature-level") == "max-compat" ||
         user.has_feature("strict-journal-super") || user.has_feature("noclusterinfo") ||
         user.has_feature("noextended-slotmap");
}

/// A C++ case may put shell syntax into Topology::format, which is then passed on as it is.
std::string options_and_device(const Topology& topology, const MkfsOptions& user, int volume) {
  return fmt::format(" {} {}{}", user.error.empty() ? user.shell_text() : topology.format,
                     o2cb_script::device(volume), user.blocks > 0 ? fmt::format(" {}", user.blocks) : "");
}

}  // namespace

std::string ocfs2_mkfs_command(const Topology& topology, int volume) {
  const MkfsOptions user = parse_mkfs_options(topology.format);
  std::string command = "mkfs.ocfs2 -q -F";
  const auto add_default = [&](const char* name, const std::string& value) {
    if (!user.has(name)) command += fmt::format(" {}{}", name, value);
  };
  add_default("-b", " 4096");
  if (!is_type_with_large_clusters(user))
    add_default("-C", fmt::format(" {}", cluster_bytes_of_format(topology, user)));
  if (user.journal_bytes() == 0 && !user.has("-T"))
    command += fmt::format(" -J size={}M", journal_bytes_of_format(topology, user) >> 20);
  add_default("-N", fmt::format(" {}", topology.slots));
  add_default("-L", fmt::format(" volume{}", volume));
  if (!formats_without_cluster(topology, user)) {
    add_default("--cluster-stack", stack_of(topology).o2cb ? "=o2cb" : "=pcmk");
    add_default("--cluster-name", "=" + topology.cluster);
    if (has_global_heartbeat(topology)) add_default("--global-heartbeat", "");
  }
  if (topology.local_volumes) add_default("-M", " local");
  if (has_huge_disks(topology)) add_default("--nodiscard", "");
  return command + options_and_device(topology, user, volume);
}

std::string gfs2_mkfs_command(const Topology& topology, int volume) {
  MkfsOptions user = parse_mkfs_options(topology.format);
  // Two volumes with one lock table cannot be mounted together.
  if (volume > 0)
    std::erase_if(user.options, [](const MkfsOptions::Option& option) { return option.name == "-t"; });
  std::string command = "mkfs.gfs2 -q -O -K";
  const auto add_default = [&](const char* name, const auto& value) {
    if (!user.has(name)) command += fmt::format(" {} {}", name, value);
  };
  add_default("-p", "lock_dlm");
  add_default("-t", topology.cluster + ":" + gfs2_name_of(topology, volume));
  add_default("-j", topology.slots);
  add_default("-J", kLabJournalBytes >> 20);
  return command + options_and_device(topology, user, volume);
}

std::vector<StackStep> format_steps(const ClusterPlan& plan) {
  const Topology& topology = plan.topology;
  // mkfs writes the journals, and up to two bits for each 4 KiB of the disk.
  const uint64_t written =
      std::min(bytes_of_all_journals(topology, parse_mkfs_options(topology.format)), topology.disk_size) +
      topology.disk_size / 16384;
  std::vector<StackStep> steps;
  for (int volume = topology.requirements.disk_image.empty() ? 0 : 1; volume < plan.volumes; ++volume) {
    const std::string command = topology.file_system == "gfs2" ? gfs2_mkfs_command(topology, volume)
                                                               : ocfs2_mkfs_command(topology, volume);
    steps.push_back(
        {.name = "format",
         .scripts = on_nodes(1, 1, command + " </dev/null"),
         .limit = Corosync::kCommandTimeout + static_cast<int64_t>(written >> 20) * 1s,
         .refusal = fmt::format("{} (`{}` on {} MiB)", o2cb_script::mkfs_failure_message(topology), command,
                                topology.disk_size >> 20)});
  }
  return steps;
}

std::string mkfs_error_text(const std::string& output) {
  static const Pattern lacks_space(
      "not fit|No space|too big for|bigger than|(Device|Filesystem|Volume).* too small|allocate .* bits");
  const std::string cause = first_line(output);
  return lacks_space.find_first(cause.substr(0, 200)) ? cause + " (set a larger `# DiskSize:` or --disk-size)"
                                                      : cause;
}

uint64_t disk_bytes_for_format(const Topology& topology) {
  constexpr uint64_t kAllocatorBytes = 32 << 20;
  const MkfsOptions user = parse_mkfs_options(topology.format);
  const uint64_t journals = bytes_of_all_journals(topology, user);
  uint64_t bytes = topology.disk_size;
  if (journals + kAllocatorBytes > bytes) bytes += journals;
  // mkfs.gfs2 allows journals on at most half of the device.
  if (topology.file_system == "gfs2" && 2 * journals > bytes) bytes = 2 * journals + kAllocatorBytes;
  if (user.has("-T")) bytes = std::max<uint64_t>(bytes, 2ULL << 30);
  return std::max(bytes, user.blocks * block_bytes_of_format(user));
}

uint64_t memory_for_format(const Topology& topology) {
  if (!has_huge_disks(topology)) return topology.memory;
  // mkfs.ocfs2 keeps the cluster bitmap in memory, in aligned blocks that take twice their size.
  const uint64_t bitmap =
      topology.disk_size / cluster_bytes_of_format(topology, parse_mkfs_options(topology.format)) / 8;
  return std::max(topology.memory, Topology().memory + (bitmap >> 25 << 26));
}

std::string gfs2_name_of(const Topology& topology, int volume) {
  return volume == 0 && !topology.gfs2_name.empty() ? topology.gfs2_name : gfs2_volume_name(volume);
}

}  // namespace o2lab
