// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/topology.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/text/toml_reader.h"
#include "cluster/requirements_text.h"
#include "net/corosync_links.h"
#include "storage/mkfs_options.h"

namespace o2lab {

const char* name_of(FenceMethod method) {
  return method == FenceMethod::panic ? "panic" : "reset";
}

const char* name_of(HeartbeatMode mode) {
  return mode == HeartbeatMode::user ? "user" : "disk";
}

std::string format_error(const std::string& options) {
  return parse_mkfs_options(options).error;
}

void Topology::require(const Requirements& more) {
  requirements.add(more);
  if (more.cpus > 0) vcpus = more.cpus;
  if (more.memory > 0) memory = more.memory;
  if (more.disk_size > 0) disk_size = more.disk_size;
}

std::string describe_shape(const Topology& topology) {
  std::vector<std::string> parts;
  if (!topology.numbers.listed().empty())
    parts.push_back(fmt::format("node numbers {}", fmt::join(topology.numbers.listed(), " ")));
  if (topology.spare_slots == 0) parts.emplace_back("no spare slots");
  if (!topology.read_only_nodes.empty())
    parts.push_back(fmt::format("read-only on node{}", fmt::join(topology.read_only_nodes, " node")));
  if (parts.empty()) return "";
  return fmt::format("{}{}", topology.shape.empty() ? "" : topology.shape + ": ", fmt::join(parts, ", "));
}

std::string read_only_mount_option(const Topology& topology) {
  if (topology.read_only_nodes.empty()) return "";
  return fmt::format("$(case $(hostname) in (node{}) echo -o ro;; esac) ",
                     fmt::join(topology.read_only_nodes, "|node"));
}

std::string node_address(int node) {
  return corosync_link_prefix(0) + std::to_string(node);
}

void to_json(nlohmann::json& out, const Topology& t) {
  out = {
      {"name", t.name},
      {"file", t.file.native()},
      {"cluster", {{"name", t.cluster}, {"nodes", t.nodes}, {"fence_method", name_of(t.fence_method)}}},
      {"node",
       {{"memory", format_toml_size(t.memory)},
        {"vcpus", t.vcpus},
        {"image", t.image},
        {"kernels", t.kernels},
        {"host_power", t.host_power},
        {"watchdog", t.watchdog}}},
      {"disk",
       {{"size", format_toml_size(t.disk_size)},
        {"volumes", t.volumes},
        {"slots", t.slots},
        {"format", t.format}}},
      {"heartbeat", {{"dead_threshold", t.dead_threshold}}},
      {"o2net",
       {{"idle_timeout", format_toml_duration(t.idle_timeout)},
        {"keepalive_delay", format_toml_duration(t.keepalive_delay)},
        {"reconnect_delay", format_toml_duration(t.reconnect_delay)}}},
      {"derived",
       {{"dead_time_s", to_seconds(t.dead_time())},
        {"write_timeout_s", to_seconds(t.write_timeout())},
        {"still_up_delay_s", to_seconds(t.still_up_delay())}}},
  };
  if (t.requirements != Requirements()) out["requirements"] = requirements_as_text(t.requirements);
  if (t.storage != Topology().storage) out["disk"]["storage"] = t.storage;
  if (t.spare_nodes > 0) out["cluster"]["spare_nodes"] = t.spare_nodes;
  if (!t.numbers.listed().empty()) out["cluster"]["numbers"] = t.numbers.listed();
  if (t.spare_slots) out["disk"]["spare_slots"] = *t.spare_slots;
  if (!t.read_only_nodes.empty()) out["disk"]["read_only"] = t.read_only_nodes;
  if (t.stack == Topology().stack) return;
  out["cluster"]["stack"] = t.stack;
  out["disk"]["file_system"] = t.file_system;
  out["dlm"] = {{"token", format_toml_duration(t.token)}, {"protocol", t.dlm_protocol}};
  if (t.corosync_links > 1) out["dlm"]["links"] = t.corosync_links;
  for (const auto& [key, value] : t.corosync_options)
    out["dlm"]["corosync"].push_back(fmt::format("{}={}", key, value));
}

}  // namespace o2lab
