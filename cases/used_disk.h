// SPDX-License-Identifier: GPL-2.0-or-later
// A helper that creates the volume on a disk that is filled with stale data.
#pragma once

#include "caseapi/lab.h"
#include "caseapi/volume_commands.h"

namespace o2lab {

/// The format of a volume on the first 160 MiB of a disk that is filled with stale data. A new disk contains
/// only zeros, which would hide a kernel bug that fails to zero a block.
struct UsedDisk {
  int block = 4096;                   ///< block size in bytes
  int cluster = 4096;                 ///< cluster size in bytes
  std::string features = "refcount";  ///< features that mkfs.ocfs2 enables in addition to its defaults
  std::string mount_options = "defaults";
};

/// Fills the disk with stale data, formats it and mounts it on all nodes. The case must use
/// Until(Ready::o2cb). All such cases can then start from the same checkpoint, whatever format they need.
inline void mount_used_disk(Lab& lab, const UsedDisk& disk) {
  constexpr int kBytes = 160 << 20;
  lab.node(1).sh(
      fmt::format("xfs_io -d -c 'pwrite -q -S 0x6f -b 4m 0 {}' {} && {} {}", kBytes, o2cb_script::device(0),
                  reformat_command(lab, disk.block, disk.cluster, disk.features), kBytes / disk.block),
      // Lab time passes quickly while the node waits for a busy host to store these writes.
      600s);
  if (lab.has_o2cb()) lab.o2cb().start_heartbeat_everywhere(lab.nodes());
  const std::string mount = lab.has_o2cb()
                                ? o2cb_script::mount(0) + " " + read_only_mount_option(lab.topology())
                                : lab.stack().mount_script(0);
  for (Node* node : lab.nodes())
    node->sh(fmt::format("{} -o {}", mount, equivalent_mount_options(lab, disk.mount_options)), 120s);
}

}  // namespace o2lab
