// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/volume_fit.h"

#include <algorithm>
#include <cctype>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/toml_reader.h"
#include "base/text/valid_text.h"
#include "cluster/volume_disks.h"
#include "stack/mkfs_command.h"
#include "stack/o2cb_files.h"
#include "storage/mkfs_options.h"
#include "storage/mount_line.h"
#include "storage/user_image.h"

namespace o2lab {

namespace {

constexpr uint64_t kDiskSizeUnit = 1 << 20;

/// These names become part of paths, shell commands and XML.
bool is_plain_volume_name(const std::string& name) {
  return name.size() <= 32 && !name.starts_with('-') && std::ranges::all_of(name, [](unsigned char c) {
           return std::isalnum(c) != 0 || c == '-' || c == '_';
         });
}

/// Returns why no case can use the volume, or an empty string.
std::string unusable_volume_error(const VolumeIdentity& volume, const Topology& topology) {
  if (!volume.file_system.empty() && volume.file_system != topology.file_system)
    return fmt::format("the volume is {}, but the case uses {}: select ocfs2 or gfs2 with `# Fs:` or --fs",
                       volume.file_system, topology.file_system);
  for (const std::string& name : {volume.cluster, volume.gfs2_name, volume.stack, volume.lock_protocol})
    if (!is_plain_volume_name(name))
      return fmt::format("the name \"{}\" is not 1 to 32 letters, digits, - and _", to_truncated_line(name));
  return "";
}

/// Returns why the lab could not mount the volume on all nodes, or an empty string.
std::string unmountable_volume_error(const VolumeIdentity& volume, const Topology& topology, int nodes) {
  const StackRow& stack = stack_of(topology);
  if (!volume.stack.empty() && volume.stack != (stack.o2cb ? "o2cb" : "pcmk"))
    return fmt::format(
        "the volume belongs to the stack {}, but the case uses {}: select o2cb, or dlm for pcmk, with `# Stack:` or --stack",
        volume.stack, stack.name);
  if (!volume.cluster.empty() && volume.cluster != topology.cluster)
    return fmt::format(
        "the volume belongs to the cluster {}, but another setting names the cluster {}: use one name",
        volume.cluster, topology.cluster);
  if (!volume.gfs2_name.empty() && volume.gfs2_name != topology.gfs2_name)
    return fmt::format("the lock table names the volume {}, but another setting names it {}: use one name",
                       volume.gfs2_name, topology.gfs2_name);
  if (!volume.heartbeat.empty() && volume.heartbeat != topology.requirements.heartbeat)
    return fmt::format("the volume has {} heartbeat, but another setting selects {} heartbeat: use one mode",
                       volume.heartbeat, topology.requirements.heartbeat);
  if (volume.is_local && (stack.o2cb != HeartbeatMode::disk || has_global_heartbeat(topology)))
    return "a local volume uses no cluster: remove the settings for the stack and the heartbeat";
  if (const uint64_t slots = volume.max_mounts(); slots > 0 && slots < static_cast<uint64_t>(nodes))
    return fmt::format("only {0} of the {1} nodes could mount the volume: use `# Nodes: {0}` or --nodes {0}",
                       slots, nodes);
  return "";
}

/// A case that mounts the volume itself may want to see that mount fail, so only the lab's mounts must work.
void adopt_volume(const VolumeIdentity& volume, const std::string& source, Topology& topology,
                  const VolumeUse& use) {
  std::string error = unusable_volume_error(volume, topology);
  if (topology.cluster == Topology().cluster && !volume.cluster.empty()) topology.cluster = volume.cluster;
  if (topology.gfs2_name.empty()) topology.gfs2_name = volume.gfs2_name;
  if (topology.requirements.heartbeat.empty()) topology.requirements.heartbeat = volume.heartbeat;
  topology.local_volumes |= volume.is_local;
  const bool mounts = use.ready == Ready::mounted || use.ready == Ready::managed;
  if (error.empty() && use.ready > Ready::configured)
    error = unmountable_volume_error(volume, topology, mounts ? use.nodes : 1);
  if (!error.empty()) fail(ErrorKind::input, "{}: {}", source, error);
}

/// The sizes in the lab's own topologies are defaults too.
bool has_default_disk_size(const Topology& topology) {
  const fs::path dir = topology.file.parent_path(), lab = repository_root() / "lab";
  return topology.requirements.disk_size == 0 &&
         (topology.disk_size == Topology().disk_size || dir == lab || dir == lab / "topologies");
}

void adopt_image(Topology& topology, const VolumeIdentity& mount, const VolumeUse& use) {
  const std::string& file = topology.requirements.disk_image;
  const UserImage image(file);
  VolumeIdentity volume = image.identity();
  // The mount options of GFS2 override the superblock.
  if (!mount.lock_protocol.empty()) volume.lock_protocol = mount.lock_protocol;
  if (!mount.gfs2_name.empty()) volume.set_lock_table("");
  adopt_volume(volume, file, topology, use);
  if (image.is_short())
    topology.warnings.push_back(
        file + ": the file is shorter than its volume: unless it is from `o2image -r`, it is truncated");
  if (!topology.format.empty() && use.volumes <= 1)
    fail(ErrorKind::input, "{}: a volume from an image is not formatted: remove the mkfs options", file);
  if (image.block_bytes() < storage_of(topology).sector_bytes)
    fail(ErrorKind::input,
         "{}: blocks of {} bytes are smaller than the sectors of the storage {}: use another storage", file,
         image.block_bytes(), topology.storage);
  if (image.volume_bytes() > topology.disk_size && !has_default_disk_size(topology))
    fail(ErrorKind::input, "{}: the volume of {} MiB does not fit on a disk of {}: remove the disk size",
         file, image.volume_bytes() >> 20, format_toml_size(topology.disk_size));
  topology.disk_size = std::max(topology.disk_size, image.volume_bytes());
}

void adopt_format(Topology& topology, const VolumeUse& use) {
  const MkfsOptions options = parse_mkfs_options(topology.format);
  const std::string source = fmt::format("mkfs options \"{}\"", topology.format);
  // With bare options and no heartbeat, a case on o2cb can create the volume of a foreign cluster.
  const bool may_be_foreign =
      use.ready <= Ready::configured && options.file_system.empty() && stack_of(topology).o2cb;
  if (options.error.empty() && !may_be_foreign) adopt_volume(options.identity(), source, topology, use);
  if (has_default_disk_size(topology)) topology.disk_size = disk_bytes_for_format(topology);
  if (topology.disk_size > kMaxDiskBytes)
    fail(ErrorKind::input, "{}: the volume would be larger than {}", source, format_toml_size(kMaxDiskBytes));
  if (use.ready != Ready::mounted && use.ready != Ready::managed) return;
  for (const char* option : {"-n", "-V", "-H", "-h"})
    if (options.has(option))
      fail(ErrorKind::input, "{}: with {}, mkfs creates nothing to mount: remove that option", source,
           option);
  if (options.error.empty() && options.has("-U") && use.volumes > 1)
    fail(ErrorKind::input, "{}: {} volumes cannot have one UUID: remove -U", source, use.volumes);
}

void check_o2cb_requirements(Topology& topology, const VolumeUse& use) {
  const bool is_global = has_global_heartbeat(topology);
  if ((is_global || topology.requirements.o2cb_service) && stack_of(topology).o2cb != HeartbeatMode::disk)
    fail(ErrorKind::input, "{} needs the stack o2cb, but the case uses {}: remove one of these settings",
         is_global ? "global heartbeat" : "the o2cb service", topology.stack);
  if (!topology.requirements.heartbeat.empty() && !stack_of(topology).o2cb && use.ready > Ready::configured)
    fail(ErrorKind::input,
         "local heartbeat needs the stack o2cb, but the case uses {}: remove one of these settings",
         topology.stack);
  // The image has the programs of this package, but not its init scripts.
  if (topology.requirements.o2cb_service) topology.requirements.packages.insert("ocfs2-tools");
  if (is_global && use.volumes < topology.volumes)
    topology.warnings.push_back(
        fmt::format("the case uses only {0} of the topology's {1} heartbeat regions: add `# Volumes: {1}`",
                    std::max(use.volumes, 1), topology.volumes));
}

}  // namespace

std::vector<VolumeIdentity> described_volumes(Requirements requirements, const std::string& format,
                                              Ready ready) {
  std::vector<VolumeIdentity> out{parse_mkfs_options(format).identity(),
                                  take_identity_options(requirements.mount)};
  // Bare options may describe a foreign volume; see adopt_format().
  if (out.front().file_system.empty() && ready <= Ready::configured) out.front() = {};
  try {
    if (!requirements.disk_image.empty())
      out.insert(out.begin(), UserImage(requirements.disk_image).identity());
  } catch (const Error&) {
    // fit_cluster_to_volumes() reports the error if the case is selected.
  }
  return out;
}

void fit_cluster_to_volumes(Topology& topology, const VolumeUse& use) {
  // A file on ext4 and an OCFS2 volume without -J block64 both end just below this limit.
  if (topology.disk_size == kMaxDiskBytes) topology.disk_size -= kDiskSizeUnit;
  const VolumeIdentity mount = take_identity_options(topology.requirements.mount);
  if (!topology.requirements.disk_image.empty()) adopt_image(topology, mount, use);
  if (!topology.format.empty()) adopt_format(topology, use);
  adopt_volume(mount, "mount options", topology, use);
  if (!mount.gfs2_name.empty() && use.volumes > 1)
    fail(ErrorKind::input, "mount options: {} volumes cannot have one lock table: remove locktable",
         use.volumes);
  check_o2cb_requirements(topology, use);
  topology.disk_size = (topology.disk_size + kDiskSizeUnit - 1) / kDiskSizeUnit * kDiskSizeUnit;
  if (topology.requirements.memory == 0 && topology.memory == Topology().memory)
    topology.memory = memory_for_format(topology);
}

}  // namespace o2lab
