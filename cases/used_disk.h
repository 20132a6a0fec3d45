// SPDX-License-Identifier: GPL-2.0-or-later
// A helper that creates the volume on a disk that is filled with stale data.
#pragma once

#include <fmt/ranges.h>

#include "base/strings.h"
#include "caseapi/lab.h"
#include "stack/file_systems.h"
#include "stack/mkfs_command.h"

namespace o2lab {

/// The format of a volume on the first 160 MiB of a disk that is filled with stale data. A new disk contains
/// only zeros, which would hide a kernel bug that fails to zero a block.
struct UsedDisk {
  int block = 4096;                   ///< block size in bytes
  int cluster = 4096;                 ///< cluster size in bytes
  std::string features = "refcount";  ///< features that mkfs.ocfs2 enables in addition to its defaults
  std::string mount_options = "defaults";
};

/// Returns the command that formats the first volume, without its size.
inline std::string used_disk_mkfs_command(Lab& lab, const UsedDisk& disk) {
  Topology topology = lab.topology();
  if (topology.file_system == "gfs2") {
    topology.format += fmt::format(" -b {} -r 32 -j {}", disk.block, lab.nodes().size());
    return gfs2_mkfs_command(topology, 0);
  }
  // mkfs.ocfs2 requires a journal of more than eight clusters.
  const int journal = disk.cluster < (1 << 20) ? 8 : 16;
  topology.format = fmt::format("-b {} -C {} -J size={}M -N {} --fs-features={} --nodiscard -U {}",
                                disk.block, disk.cluster, journal, lab.nodes().size(), disk.features,
                                trimmed(lab.node(1).sh("tunefs.ocfs2 -Q %U " + o2cb_script::device(0))));
  return o2cb_script::mkfs(topology, 0);
}

/// Fills the disk with stale data, formats it and mounts it on all nodes. The case must use
/// Until(Ready::o2cb). All such cases can then start from the same checkpoint, whatever format they need.
inline void mount_used_disk(Lab& lab, const UsedDisk& disk) {
  constexpr int kBytes = 160 << 20;
  lab.node(1).sh(fmt::format("xfs_io -d -c 'pwrite -q -S 0x6f -b 4m 0 {}' {} && {} {}", kBytes,
                             o2cb_script::device(0), used_disk_mkfs_command(lab, disk), kBytes / disk.block),
                 // Lab time passes quickly while the node waits for a busy host to store these writes.
                 600s);
  if (lab.has_o2cb()) lab.o2cb().start_heartbeat_everywhere(lab.nodes());
  const std::vector<std::string> options =
      file_system_of(lab.topology()).mount_options_for({}, split_at(disk.mount_options, ','));
  const std::string mount = lab.has_o2cb() ? o2cb_script::mount(0) : lab.stack().mount_script(0);
  for (Node* node : lab.nodes()) node->sh(fmt::format("{} -o {}", mount, fmt::join(options, ",")), 120s);
}

}  // namespace o2lab
