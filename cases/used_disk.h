// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "caseapi/lab.h"

namespace o2lab {

/// A volume on the first 160 MiB of a disk that is full of old data. On a new disk, a kernel that forgets to
/// zero a block shows zeros all the same.
struct UsedDisk {
  int block = 4096;
  int cluster = 4096;
  std::string features = "refcount";  ///< for mkfs.ocfs2, beside its defaults
  std::string mount_options = "defaults";
};

/// Makes the volume anew and mounts it on all nodes. For cases with Until(Ready::o2cb), which all begin from
/// one checkpoint whatever their format.
inline void mount_used_disk(Lab& lab, const UsedDisk& disk) {
  constexpr int kBytes = 160 << 20;
  Topology topology = lab.topology();
  // mkfs.ocfs2 wants a journal of more than eight clusters.
  const int journal = disk.cluster < (1 << 20) ? 8 : 16;
  topology.format = fmt::format("-b {} -C {} -J size={}M -N {} --fs-features={} --nodiscard -U $uuid",
                                disk.block, disk.cluster, journal, lab.nodes().size(), disk.features);
  lab.node(1).sh(
      fmt::format(
          "uuid=$(tunefs.ocfs2 -Q %U {1}) && xfs_io -d -c 'pwrite -q -S 0x6f -b 4m 0 {0}' {1} && {2} {3}",
          kBytes, o2cb_script::device(0), o2cb_script::mkfs(topology, 0), kBytes / disk.block),
      120s);
  if (lab.has_o2cb()) lab.o2cb().start_heartbeat_everywhere(lab.nodes());
  for (Node* node : lab.nodes()) node->sh(o2cb_script::mount(0) + " -o " + disk.mount_options, 120s);
}

}  // namespace o2lab
