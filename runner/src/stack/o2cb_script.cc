// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/o2cb_script.h"

#include <fmt/format.h>

#include "stack/mkfs_command.h"
#include "stack/o2cb_files.h"
#include "stack/stack.h"

namespace o2lab::o2cb_script {

namespace {

int64_t whole_milliseconds(Duration d) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(d).count();
}

// Returns a command that writes a value and reads it back, because some attributes silently ignore bad
// values.
std::string set_attribute_command(const std::string& attribute, const std::string& value) {
  return fmt::format("set_to {} {}\n", attribute, value);
}

/// Returns a command that raises the kernel's hung task timeout above its default of two minutes, if needed.
/// A task that waits for a lock of an isolated node may block for longer: the node must fence itself and be
/// declared dead, and its locks and journal must be recovered.
std::string raise_hung_task_timeout(const Topology& topology) {
  constexpr Duration kDefaultHungTaskTimeout = 120s;
  constexpr Duration kRecovery = 30s;
  const Duration longest = topology.quorum_decision_latest() + topology.dead_latest() + kRecovery;
  if (longest <= kDefaultHungTaskTimeout) return "";
  return fmt::format("[ ! -e {0} ] || echo {1} > {0}\n", "/proc/sys/kernel/hung_task_timeout_secs",
                     whole_milliseconds(longest) / 1000);
}

constexpr const char* kScriptPreamble =
    "set -e\n"
    "set_to() {\n"
    "  echo \"$2\" > \"$1\" || { echo \"$1: the kernel refuses $2\" >&2; exit 1; }\n"
    "  read -r now < \"$1\"\n"
    "  [ \"$now\" = \"$2\" ] || { echo \"$1: reads $now after $2 was written\" >&2; exit 1; }\n"
    "}\n";

}  // namespace

std::string address(int node) {
  return node_address(node);
}

std::string cluster_dir(const Topology& topology) {
  return "/sys/kernel/config/cluster/" + topology.cluster;
}

std::string mount(int volume) {
  return mount_with_options(Topology(), volume);
}

std::string mount_with_options(const Topology& topology, int volume) {
  const std::string options = topology.requirements.mount_options();
  return fmt::format("mkdir -p {1} && mount -t ocfs2 {2}{0} {1}", device(volume), mount_point(volume),
                     (options.empty() ? "" : "-o " + options + " ") + read_only_mount_option(topology));
}

std::string device(int volume) {
  return fmt::format("/dev/shared{}", volume);
}

std::string mount_point(int volume) {
  return volume == 0 ? "/mnt" : fmt::format("/mnt{}", volume);
}

std::string configure(const Topology& topology, int nodes, int self, bool trace) {
  std::string script = kScriptPreamble;
  const std::string cluster = cluster_dir(topology);
  script += "modprobe -a ocfs2_nodemanager ocfs2_dlm ocfs2_stackglue ocfs2_stack_o2cb ocfs2 ocfs2_dlmfs\n";
  // Enable the o2cb trace events if they exist. An unpatched kernel has none, and code that needs the events
  // reports their absence itself.
  if (trace)
    script += "[ ! -d /sys/kernel/tracing/events/o2cb ] || echo 1 > /sys/kernel/tracing/events/o2cb/enable\n";
  script += raise_hung_task_timeout(topology);
  script += set_attribute_command("/sys/fs/ocfs2/cluster_stack", "o2cb");
  // fsck.ocfs2 and tunefs.ocfs2 take their cluster locks in /dlm. The image's release-dlmfs recognizes this
  // mount by its source name, o2lab.
  script += "mkdir -p /dlm\ngrep -q ' /dlm ' /proc/mounts || mount -t ocfs2_dlmfs o2lab /dlm\n";
  if (topology.heartbeat_mode != HeartbeatMode::disk)
    script += set_attribute_command(kHeartbeatMode, name_of(topology.heartbeat_mode));
  script += fmt::format("mkdir {}\n", cluster);
  script += set_attribute_command(cluster + "/heartbeat/dead_threshold",
                                  fmt::format("{}", topology.dead_threshold));
  if (has_global_heartbeat(topology)) script += set_attribute_command(cluster + "/heartbeat/mode", "global");
  // The kernel checks keepalive < idle at every write. Setting a very short keepalive first allows any idle
  // timeout.
  script += set_attribute_command(cluster + "/keepalive_delay_ms", "50");
  script += set_attribute_command(cluster + "/idle_timeout_ms",
                                  fmt::format("{}", whole_milliseconds(topology.idle_timeout)));
  script += set_attribute_command(cluster + "/keepalive_delay_ms",
                                  fmt::format("{}", whole_milliseconds(topology.keepalive_delay)));
  script += set_attribute_command(cluster + "/reconnect_delay_ms",
                                  fmt::format("{}", whole_milliseconds(topology.reconnect_delay)));
  script += set_attribute_command(cluster + "/fence_method", name_of(topology.fence_method));
  for (int node = 1; node <= nodes; ++node) {
    const std::string dir = fmt::format("{}/node/node{}", cluster, node);
    script += fmt::format("mkdir {}\n", dir);
    script += set_attribute_command(dir + "/ipv4_port", fmt::format("{}", kPort));
    script += set_attribute_command(dir + "/ipv4_address", address(node));
    script += set_attribute_command(dir + "/num", fmt::format("{}", topology.numbers.number_of(node)));
  }
  script += set_attribute_command(fmt::format("{}/node/node{}/local", cluster, self), "1");
  return script;
}

std::string remove_cluster(const Topology& topology) {
  const std::string cluster = cluster_dir(topology);
  std::string script = "set -e\numount -a -t ocfs2_dlmfs\n";
  script += fmt::format(
      "if [ -d {0} ]; then\n"
      "  find {0}/heartbeat -mindepth 2 -type l -exec rm {{}} +\n"
      "  find {0}/heartbeat {0}/node -mindepth 1 -maxdepth 1 -type d -exec rmdir {{}} +\n"
      "  rmdir {0}\nfi\n",
      cluster);
  return script;
}

std::string unconfigure(const Topology& topology) {
  return remove_cluster(topology) +
         "modprobe --ignore-remove -r ocfs2_dlmfs ocfs2_stack_o2cb ocfs2 ocfs2_dlm ocfs2_nodemanager ocfs2_stackglue\n";
}

std::string make_region(const Topology& topology, const std::string& uuid, int nodes, int self) {
  const std::string cluster = cluster_dir(topology);
  const auto link = [&](int node) {
    return fmt::format("ln -s {0}/node/node{1} {0}/heartbeat/{2}/node{1}\n", cluster, node, uuid);
  };
  std::string script = fmt::format("set -e\nmkdir {}/heartbeat/{}\n", cluster, uuid);
  for (int node = 1; node <= nodes; ++node)
    if (node != self) script += link(node);
  return script + link(self);
}

std::string remove_region(const Topology& topology, const std::string& uuid, int self) {
  return fmt::format(
      "set -e\ncd {}/heartbeat/{}\nrm node{}\nfind . -type l -exec rm {{}} +\ncd ..\nrmdir {}\n",
      cluster_dir(topology), uuid, self, uuid);
}

std::string start_heartbeat(int volume) {
  return fmt::format("ocfs2_hb_ctl -S -d {} svc", device(volume));
}

std::string stop_heartbeat(int volume) {
  return fmt::format("ocfs2_hb_ctl -K -d {} svc", device(volume));
}

std::string mkfs_failure_message(const Topology& topology) {
  return fmt::format("mkfs.{} refuses {}", topology.file_system,
                     topology.format.empty() ? "the volume" : "\"" + topology.format + "\"");
}

std::string mkfs(const Topology& topology, int volume) {
  return ocfs2_mkfs_command(topology, volume) + " </dev/null";
}

}  // namespace o2lab::o2cb_script
