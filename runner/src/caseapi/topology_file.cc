// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/topology_file.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/toml_reader.h"
#include "base/text/user_text.h"
#include "caseapi/case_shapes.h"
#include "caseapi/settings.h"
#include "stack/corosync_import.h"
#include "stack/o2cb_import.h"
#include "stack/stack_needs.h"
#include "storage/storage.h"

namespace o2lab {
namespace {

std::vector<TomlSection> topology_toml_sections() {
  std::vector<TomlSection> sections;
  for (const char* name : {"cluster", "node", "disk", "heartbeat", "o2net", "dlm"}) {
    sections.push_back({name, {}});
    const std::string prefix = std::string(name) + ".";
    for (const Setting& row : all_settings())
      if (row.toml_key != nullptr && std::string_view(row.toml_key).starts_with(prefix))
        sections.back().keys.push_back(row.toml_key + prefix.size());
  }
  return sections;
}

/// Checks the constraints between pairs of topology keys, such as keepalive_delay < idle_timeout.
void check_related_keys(const TomlReader& in, const Topology& out) {
  if (const std::string error = storage_error(out.storage, out.stack, out.format); !error.empty())
    in.fail_at_key("disk.storage", "{}", error);
  if (std::ssize(out.kernels) > out.nodes)
    in.fail_at_key("node.kernels", "{} kernels for {} nodes", out.kernels.size(), out.nodes);
  if (out.keepalive_delay >= out.idle_timeout)
    in.fail_at_key("o2net.keepalive_delay",
                   "\"{}\" is not below o2net.idle_timeout (\"{}\"), which the kernel refuses",
                   format_toml_duration(out.keepalive_delay), format_toml_duration(out.idle_timeout));
  if (out.slots < out.nodes)
    in.fail_at_key("disk.slots", "{} slots cannot hold {} nodes; use at least {}", out.slots, out.nodes,
                   out.nodes);
  if (const std::string error = journal_space_error(out); !error.empty())
    in.fail_at_key("disk.size", "{}", error);
}

void check_shape_keys(const TomlReader& in, const Topology& out) {
  if (in.has("cluster.numbers") && std::ssize(out.numbers.listed()) != out.nodes)
    in.fail_at_key("cluster.numbers", "{} numbers for {} nodes; give each node one number",
                   out.numbers.listed().size(), out.nodes);
  if (const std::string error = node_numbers_error(out, out.nodes); !error.empty())
    in.fail_at_key("cluster.numbers", "{}", error);
  if (out.spare_slots && in.has("disk.slots"))
    in.fail_at_key("disk.spare_slots", "disk.slots sets the slots too; remove one of the two keys");
  if (out.read_only_nodes.upper_bound(out.nodes) != out.read_only_nodes.end())
    in.fail_at_key("disk.read_only", "there is no node{}; use the N of node1 to node{}",
                   *out.read_only_nodes.rbegin(), out.nodes);
}

/// Bundles and users keep topologies directly in lab/, which also has a link to each released one.
fs::path file_of_topology(const std::string& name) {
  const fs::path file = name + ".toml", own = repository_root() / "lab" / file;
  const fs::path shipped = repository_root() / "lab/topologies" / file;
  std::error_code error;
  return fs::exists(own, error) && !fs::equivalent(own, shipped, error) ? own : shipped;
}

}  // namespace

Topology parse_topology(std::string_view text, const fs::path& display_path) {
  const TomlReader in(text, display_path, topology_toml_sections(), "lab/topologies/three-node.toml");
  in.reject_unknown_keys();
  Topology out;
  out.name = display_path.stem().native();
  out.file = display_path;
  for (const Setting& row : all_settings()) {
    if (row.toml_key == nullptr) continue;
    for (const std::string& value : in.read_as_text(row.toml_key, row.toml_type))
      row.to_topology({row.name != nullptr ? row.name : "", value, in.location_of(row.toml_key),
                       display_path.parent_path()},
                      out);
  }
  if (const std::string error = stack_error(out.stack, out.file_system); !error.empty())
    in.fail_at_key("disk.file_system", "{}", error);
  in.require("cluster.nodes");
  // All time limits of the cases are computed from the o2cb timeouts, so the topology file must set each
  // timeout explicitly.
  if (stack_of(out).o2cb)
    for (const char* path :
         {"heartbeat.dead_threshold", "o2net.idle_timeout", "o2net.keepalive_delay", "o2net.reconnect_delay"})
      in.require(path);
  if (!in.has("disk.slots")) out.slots = std::max(out.slots, out.nodes);
  imply_stack_needs(out);
  check_related_keys(in, out);
  check_shape_keys(in, out);
  return out;
}

Topology load_topology(const fs::path& file) {
  std::optional<ImportedCluster> imported = import_corosync_cluster(file);
  if (!imported) imported = import_o2cb_cluster(file);
  if (imported) {
    Topology out = parse_topology(imported->toml, imported->file);
    out.name = out.cluster;
    out.converted_toml = imported->toml;
    out.warnings = imported->warnings;
    out.imported_numbers = imported->numbers;
    return out;
  }
  std::error_code error;
  if (!fs::is_regular_file(file, error))
    fail(ErrorKind::input, "{}: no such topology file{}", file.native(),
         error ? fmt::format(" ({})", error.message()) : "");
  return parse_topology(read_user_text_file(file, size_limit::kConfiguration), file);
}

std::vector<std::string> topology_names(const fs::path& lab_dir) {
  std::set<std::string> names;
  std::error_code error;
  for (const fs::path& dir : {lab_dir, lab_dir / "topologies"})
    for (const auto& entry : fs::directory_iterator(dir, error))
      if (entry.path().extension() == ".toml" &&
          normalize_user_text(read_file_or_empty(entry.path())).find("[cluster]") != std::string::npos)
        names.insert(entry.path().stem().native());
  return {names.begin(), names.end()};
}

bool has_topology(const std::string& name) {
  std::error_code error;
  return fs::exists(file_of_topology(name), error);
}

Topology find_topology(const std::string& name_or_path) {
  if (name_or_path.find('/') != std::string::npos || name_or_path.ends_with(".toml") ||
      (!has_topology(name_or_path) && is_topology_path(name_or_path)))
    return load_topology(name_or_path);
  const fs::path lab = repository_root() / "lab";
  const auto names = topology_names(lab);
  if (names.empty())
    fail(ErrorKind::environment, "{} has no topologies: set O2LAB_ROOT to a checkout of o2lab", lab.native());
  if (std::find(names.begin(), names.end(), name_or_path) == names.end())
    fail(ErrorKind::input, "topology \"{}\": there is no such file in {}; use one of {}, or give a path",
         name_or_path, (lab / "topologies").native(), fmt::join(names, ", "));
  return load_topology(file_of_topology(name_or_path));
}

}  // namespace o2lab
