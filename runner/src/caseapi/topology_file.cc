// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/topology_file.h"

#include <algorithm>
#include <optional>

#include "base/error.h"
#include "base/paths.h"
#include "base/toml_reader.h"
#include "base/user_text.h"
#include "cluster/requirements_text.h"
#include "kernel/kernel_argument.h"
#include "kernel/kernel_ref.h"
#include "stack/file_systems.h"
#include "stack/stack.h"
#include "storage/storage.h"

namespace o2lab {
namespace {

std::vector<TomlSection> topology_toml_sections() {
  return {
      {"cluster", {"name", "nodes", "stack", "fence_method"}},
      {"node",
       {"memory", "vcpus", "image", "kernels", "host_power", "watchdog", "modules", "packages", "cmdline",
        "config"}},
      {"disk", {"size", "volumes", "slots", "format", "file_system", "mount", "storage"}},
      {"heartbeat", {"dead_threshold"}},
      {"o2net", {"idle_timeout", "keepalive_delay", "reconnect_delay"}},
      {"dlm", {"token", "protocol"}},
  };
}

void read_string_keys(const TomlReader& in, Topology& out) {
  if (const auto name = in.read_string("cluster.name")) {
    const bool plain = std::all_of(name->begin(), name->end(), [](char c) {
      return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    });
    if (!plain || name->empty() || name->size() > 16)
      in.fail_at_key("cluster.name",
                     "\"{}\" is not 1 to 16 letters and digits, as the on-disk format requires", *name);
    out.cluster = *name;
  }
  if (const auto method = in.read_string("cluster.fence_method")) {
    if (*method != "reset" && *method != "panic")
      in.fail_at_key("cluster.fence_method", "\"{}\" is not a fence method; use \"reset\" or \"panic\"",
                     *method);
    out.fence_method = *method == "panic" ? FenceMethod::panic : FenceMethod::reset;
  }
  if (const auto image = in.read_string("node.image")) {
    const bool plain = std::all_of(image->begin(), image->end(), [](char c) {
      return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || c == '-';
    });
    if (!plain || image->empty())
      in.fail_at_key(
          "node.image",
          "\"{}\" is not an image flavour of images/build.sh; use a name such as \"default\" or \"stack\"",
          *image);
    out.image = *image;
  }
}

void read_stack_keys(const TomlReader& in, Topology& out) {
  out.stack = in.read_string("cluster.stack").value_or(out.stack);
  if (const std::string message = stack_error(out.stack, kDefaultFileSystem); !message.empty())
    in.fail_at_key("cluster.stack", "{}", message);
  out.file_system = in.read_string("disk.file_system").value_or(out.file_system);
  if (const std::string message = stack_error(out.stack, out.file_system); !message.empty())
    in.fail_at_key("disk.file_system", "{}", message);
  in.read_duration("dlm.token", out.token, 1s, 120s);
  out.dlm_protocol = in.read_string("dlm.protocol").value_or(out.dlm_protocol);
  if (out.dlm_protocol != "tcp" && out.dlm_protocol != "sctp")
    in.fail_at_key("dlm.protocol", "\"{}\" is not a DLM protocol; use \"tcp\" or \"sctp\"", out.dlm_protocol);
}

void read_kernels(const TomlReader& in, Topology& out) {
  in.read_string_list("node.kernels", out.kernels);
  if (out.kernels.size() > static_cast<size_t>(out.nodes))
    in.fail_at_key("node.kernels", "{} kernels for {} nodes", out.kernels.size(), out.nodes);
  for (std::string& name : out.kernels) {
    try {
      name = resolve_kernel_argument(name, out.file.parent_path()).name();
    } catch (const Error& error) {
      in.fail_at_key("node.kernels", "{}", error.what());
    }
    if (!KernelRef(name).is_well_formed())
      in.fail_at_key(
          "node.kernels",
          "\"{}\" is not a kernel name: use FLAVOUR, FLAVOUR@PART, @PART, a path, or \"\" for the run's kernel",
          name);
  }
}

void read_requirements(const TomlReader& in, Topology& out) {
  for (const RequirementKey& key : requirement_keys()) {
    std::vector<std::string> values;
    if (key.toml_key != nullptr) in.read_string_list(key.toml_key, values);
    for (const std::string& value : values)
      if (const std::string error = key.parse(value, out.requirements); !error.empty())
        in.fail_at_key(key.toml_key, "{}", error);
  }
}

/// Checks the constraints between pairs of topology keys, such as keepalive_delay < idle_timeout.
void check_related_keys(const TomlReader& in, const Topology& out) {
  if (out.keepalive_delay >= out.idle_timeout)
    in.fail_at_key("o2net.keepalive_delay",
                   "\"{}\" is not below o2net.idle_timeout (\"{}\"), which the kernel refuses",
                   format_toml_duration(out.keepalive_delay), format_toml_duration(out.idle_timeout));
  if (out.slots < out.nodes)
    in.fail_at_key("disk.slots", "{} slots cannot hold {} nodes; use at least {}", out.slots, out.nodes,
                   out.nodes);
  // OCFS2_MIN_JOURNAL_SIZE is 4 MiB per slot; the other 32 MiB are for the allocators and some data.
  const uint64_t min_size = (32ULL << 20) + static_cast<uint64_t>(out.slots) * (4ULL << 20);
  if (out.disk_size < min_size)
    in.fail_at_key("disk.size",
                   "\"{}\" cannot hold the journals of {} slots; use at least \"{} MiB\" or fewer slots",
                   format_toml_size(out.disk_size), out.slots, min_size >> 20);
}

}  // namespace

Topology parse_topology(std::string_view text, const fs::path& display_path) {
  const TomlReader in(text, display_path, topology_toml_sections(), "lab/three-node.toml");
  in.reject_unknown_keys();
  Topology out;
  read_stack_keys(in, out);
  in.require("cluster.nodes");
  // All time limits of the cases are computed from the o2cb timeouts, so the topology file must set each
  // timeout explicitly.
  if (stack_of(out).o2cb)
    for (const char* path :
         {"heartbeat.dead_threshold", "o2net.idle_timeout", "o2net.keepalive_delay", "o2net.reconnect_delay"})
      in.require(path);

  out.name = display_path.stem().native();
  out.file = display_path;
  read_string_keys(in, out);
  in.read_integer("cluster.nodes", out.nodes, 1, 16);
  read_kernels(in, out);
  read_requirements(in, out);
  in.read_byte_size("node.memory", out.memory, 64ULL << 20, 64ULL << 30);
  in.read_integer("node.vcpus", out.vcpus, 1, 16);
  in.read_boolean("node.host_power", out.host_power);
  in.read_boolean("node.watchdog", out.watchdog);
  in.read_byte_size("disk.size", out.disk_size, 64ULL << 20, kMaxDiskBytes);
  in.read_integer("disk.volumes", out.volumes, 1, 4);
  out.slots = std::max(out.slots, out.nodes);
  in.read_integer("disk.slots", out.slots, 1, 255);
  if (const auto format = in.read_string("disk.format")) {
    if (const std::string message = format_error(*format); !message.empty())
      in.fail_at_key("disk.format", "\"{}\": {}", *format, message);
    out.format = *format;
  }
  out.storage = in.read_string("disk.storage").value_or(out.storage);
  if (const std::string message = storage_error(out.storage, out.stack, out.format); !message.empty())
    in.fail_at_key("disk.storage", "{}", message);
  in.read_integer("heartbeat.dead_threshold", out.dead_threshold, 3, 254,
                  " (samples of 2 s); use at least 4");
  in.read_duration("o2net.idle_timeout", out.idle_timeout, 500ms, 600s);
  in.read_duration("o2net.keepalive_delay", out.keepalive_delay, 50ms, 600s);
  in.read_duration("o2net.reconnect_delay", out.reconnect_delay, 50ms, 600s);
  check_related_keys(in, out);
  return out;
}

Topology load_topology(const fs::path& file) {
  std::error_code error;
  if (!fs::is_regular_file(file, error))
    fail(ErrorKind::input, "{}: no such topology file{}", file.native(),
         error ? fmt::format(" ({})", error.message()) : "");
  return parse_topology(read_user_text_file(file), file);
}

std::vector<std::string> topology_names(const fs::path& lab_dir) {
  std::vector<std::string> names;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(lab_dir, error))
    if (entry.path().extension() == ".toml" &&
        normalize_user_text(read_file_or_empty(entry.path())).find("[cluster]") != std::string::npos)
      names.push_back(entry.path().stem().native());
  std::sort(names.begin(), names.end());
  return names;
}

bool has_topology(const std::string& name) {
  std::error_code error;
  return fs::exists(repository_root() / "lab" / (name + ".toml"), error);
}

Topology find_topology(const std::string& name_or_path) {
  if (name_or_path.find('/') != std::string::npos || name_or_path.ends_with(".toml"))
    return load_topology(name_or_path);
  const fs::path lab = repository_root() / "lab";
  const auto names = topology_names(lab);
  if (names.empty())
    fail(ErrorKind::environment, "{} has no topologies: set O2LAB_ROOT to a checkout of o2lab", lab.native());
  if (std::find(names.begin(), names.end(), name_or_path) == names.end())
    fail(ErrorKind::input, "topology \"{}\": there is no such file in {}; use one of {}, or give a path",
         name_or_path, lab.native(), fmt::join(names, ", "));
  return load_topology(lab / (name_or_path + ".toml"));
}

}  // namespace o2lab
