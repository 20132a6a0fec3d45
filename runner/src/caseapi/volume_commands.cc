// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/volume_commands.h"

#include <fmt/ranges.h>

#include "base/text/strings.h"
#include "stack/file_systems.h"
#include "stack/mkfs_command.h"

namespace o2lab {

std::string equivalent_mount_options(const Lab& lab, const std::string& options) {
  const std::vector<std::string> out =
      file_system_of(lab.topology()).mount_options_for({}, split_at(options, ','));
  return out.empty() ? "defaults" : fmt::format("{}", fmt::join(out, ","));
}

std::string reformat_command(Lab& lab, int block_bytes, int cluster_bytes, const std::string& features) {
  Topology topology = lab.topology();
  if (topology.file_system == "gfs2") {
    topology.format += fmt::format(" -b {} -r 32 -j {}", block_bytes, lab.nodes().size());
    return gfs2_mkfs_command(topology, 0);
  }
  // mkfs.ocfs2 requires a journal of more than eight clusters.
  const int journal = cluster_bytes < (1 << 20) ? 8 : 16;
  topology.format = fmt::format("-b {} -C {} -J size={}M -N {} --fs-features={} --nodiscard -U {}",
                                block_bytes, cluster_bytes, journal, lab.nodes().size(), features,
                                trimmed(lab.node(1).sh("tunefs.ocfs2 -Q %U " + o2cb_script::device(0))));
  return o2cb_script::mkfs(topology, 0);
}

std::string remount_command(const std::string& options, int volume) {
  // The current options are passed explicitly, without the one that causes the bug remount-fails-on-dlm.
  return fmt::format(
      "mount --options-mode ignore -o \"remount,$(grep ' {1} ' /proc/mounts | cut -d' ' -f4 | sed /cluster_stack=pcmk/s/,heartbeat=none//),{0}\" {1}",
      options, o2cb_script::mount_point(volume));
}

}  // namespace o2lab
