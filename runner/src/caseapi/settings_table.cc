// SPDX-License-Identifier: GPL-2.0-or-later
// The rows of the table of settings; see settings.h.
#include <fmt/format.h>

#include "base/text/strings.h"
#include "caseapi/series_parts.h"
#include "caseapi/setting_values.h"
#include "caseapi/settings.h"
#include "caseapi/shape_settings.h"
#include "caseapi/topology_file.h"
#include "cluster/node_name.h"
#include "cluster/requirements_text.h"
#include "kernel/kernel_ref.h"
#include "net/corosync_links.h"
#include "stack/corosync_options.h"
#include "stack/file_systems.h"
#include "stack/o2cb_import.h"
#include "stack/stack.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

constexpr const char* kAnyValue = ".*";
constexpr const char* kWholeNumberValue = "[0-9]{1,5}";
constexpr const char* kNumberWithUnitValue = "-?[0-9.]+ ?[A-Za-z]{0,3}( .*)?";
constexpr Setting::Spelling kLooseSpelling = Setting::Spelling::loose;

template <class TopologyOrCase>
void set_node_count(const SettingValue& value, TopologyOrCase& out) {
  out.nodes = number_of(value, 1, 16);
}

template <class TopologyOrCase>
void add_required_items(const SettingValue& value, TopologyOrCase& out) {
  reject_setting_if(value, find_requirement_key(value.name)->parse(value.text, out.requirements));
}

template <class TopologyOrCase>
void add_format(const SettingValue& value, TopologyOrCase& out) {
  if (const std::string error = format_error(value.text); !error.empty())
    reject_setting(value, fmt::format("\"{}\": {}", value.text, error));
  append_mkfs_options(out.format, value.text);
}

template <class TopologyOrCase>
void set_storage_name(const SettingValue& value, TopologyOrCase& out) {
  out.storage = lower_case(value.text);
  reject_setting_if(value, storage_name_error(out.storage));
}

template <class TopologyOrCase>
void set_disk_image(const SettingValue& value, TopologyOrCase& out) {
  out.requirements.disk_image = path_of(value);
}

template <class TopologyOrCase>
void set_disk_heartbeat(const SettingValue& value, TopologyOrCase& out) {
  out.requirements.heartbeat = choice_of(value, {"local", "global"});
}

template <class TopologyOrCase>
void set_node_service(const SettingValue& value, TopologyOrCase& out) {
  out.requirements.o2cb_service = choice_of(value, {"o2cb"}) == "o2cb";
}

uint64_t disk_size_of(const SettingValue& value) {
  return size_of(value, 64ULL << 20, kMaxDiskBytes);
}

int cpu_count_of(const SettingValue& value) {
  return number_of(value, 1, 16);
}

uint64_t memory_size_of(const SettingValue& value) {
  return size_of(value, 64ULL << 20, 64ULL << 30);
}

std::string stack_name_of(const SettingValue& value) {
  reject_setting_if(value, stack_error(lower_case(value.text), kDefaultFileSystem));
  return lower_case(value.text);
}

std::string file_system_name_of(const SettingValue& value) {
  reject_setting_if(value, file_system_name_error(lower_case(value.text)));
  return lower_case(value.text);
}

std::vector<std::string> stack_setting_choices() {
  std::vector<std::string> names{"any"};
  for (const StackRow& row : stacks()) names.emplace_back(row.name);
  return names;
}

void set_cluster_name(const SettingValue& value, Topology& out) {
  if (value.text.empty() || value.text.size() > 16 ||
      lower_case(value.text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") != std::string::npos)
    reject_setting(
        value,
        fmt::format("\"{}\" is not 1 to 16 letters and digits, as the on-disk format requires", value.text));
  out.cluster = value.text;
}

void set_dlm_protocol(const SettingValue& value, Topology& out) {
  out.dlm_protocol = choice_of(value, {"tcp", "sctp"});
}

/// Parses "quorum.wait_for_all=1".
void add_corosync_option(const SettingValue& value, Topology& out) {
  const size_t sign = value.text.find('=');
  const std::string key = trimmed(value.text.substr(0, sign));
  const std::string text = sign == std::string::npos ? "" : trimmed(value.text.substr(sign + 1));
  reject_setting_if(value, corosync_option_error(key, text));
  out.corosync_options[key] = text;
}

void set_node_image(const SettingValue& value, Topology& out) {
  if (value.text.empty() ||
      value.text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos)
    reject_setting(
        value,
        fmt::format(
            R"("{}" is not an image flavour of images/build.sh; use a name such as "default" or "stack")",
            value.text));
  out.image = value.text;
}

void add_kernel_of_next_node(const SettingValue& value, Topology& out) {
  out.kernels.push_back(kernel_name_of(value, value.text));
  if (!KernelRef(out.kernels.back()).is_well_formed())
    reject_setting(
        value,
        fmt::format(
            R"("{}" is not a kernel name: use FLAVOUR, FLAVOUR@PART, @PART, a path, or "" for the run's kernel)",
            value.text));
}

/// Parses "node1=stock node3=@none".
void add_kernels_by_node(const SettingValue& value, CaseSpec& out) {
  for (const std::string& word : split_words(value.text)) {
    const size_t sign = word.find('=');
    const int node = node_number(word.substr(0, sign));
    if (node < 1 || node > 16 || !word.starts_with(fmt::format("node{}=", node)) || sign == word.size() - 1)
      reject_setting(
          value, fmt::format("\"{}\": write node2=KERNEL, and separate several entries with spaces", word));
    out.kernels[node] = kernel_name_of(value, word.substr(sign + 1));
  }
}

/// A path starts at the current directory if the file is there, and otherwise at the script's directory.
void set_case_topology(const SettingValue& value, CaseSpec& out) {
  const bool is_beside_script = !value.text.empty() && !has_topology(value.text) &&
                                !is_topology_path(value.text) &&
                                is_topology_path(value.text, value.directory);
  out.topology = is_beside_script || value.text == "short" ? "" : value.text;
  if (is_beside_script)
    for (const fs::path& file : topology_files_in(value.text, value.directory))
      out.topology += (out.topology.empty() ? "" : ",") + fs::absolute(file).native();
}

void set_ready_state(const SettingValue& value, CaseSpec& out) {
  out.ready = *ready_named(
      choice_of(value, {"booted", "configured", "o2cb", "heartbeat", "mounted", "pacemaker", "managed"}));
}

void set_membership_mode(const SettingValue& value, CaseSpec& out) {
  const bool is_user = choice_of(value, {"disk", "user"}) == "user";
  out.heartbeat_mode = is_user ? HeartbeatMode::user : HeartbeatMode::disk;
  if (is_user) out.from_part = series_part::kFirstUserModePart;
}

void set_time_limit(const SettingValue& value, CaseSpec& out) {
  constexpr int kWeekSeconds = 7 * 86400;
  out.time_limit = parse_number<int>(value.text) ? number_of(value, 1, kWeekSeconds) * 1s
                                                 : duration_of(value, 1s, kWeekSeconds * 1s);
}

Setting required_list_setting(const char* name, const char* option, const char* toml_key, const char* help,
                              const char* mistake = nullptr) {
  return {.name = name,
          .option = option,
          .toml_key = toml_key,
          .toml_type = TomlType::list,
          .help = help,
          .to_topology = add_required_items<Topology>,
          .to_case = add_required_items<CaseSpec>,
          .accumulates = true,
          .mistake = mistake};
}

Setting topology_setting(const char* toml_key, TomlType type, void (*parse)(const SettingValue&, Topology&)) {
  return {.toml_key = toml_key, .toml_type = type, .to_topology = parse};
}

}  // namespace

const std::vector<Setting>& all_settings() {
  static const std::vector<Setting> rows{
      topology_setting("cluster.name", TomlType::string, set_cluster_name),
      {.name = "Nodes",
       .option = "--nodes",
       .toml_key = "cluster.nodes",
       .toml_type = TomlType::integer,
       .help = "Number of nodes, 1 to 16. Not for C++ cases",
       .to_topology = set_node_count<Topology>,
       .to_case = set_node_count<CaseSpec>,
       .only_scripts = true,
       .spelling = kLooseSpelling,
       .default_text = "3",
       .mistake = kAnyValue,
       .typical = kWholeNumberValue},
      {.name = "SpareNodes",
       .toml_key = "cluster.spare_nodes",
       .toml_type = TomlType::integer,
       .to_topology = [](const SettingValue& v, Topology& t) { t.spare_nodes = number_of(v, 0, 15); },
       .default_text = "0",
       .mistake = kAnyValue},
      {.name = "Shape",
       .option = "--shape",
       .help =
           "Node numbers and slots, for the cases that hold under any shape: plain, from-zero, sparse, reversed or shuffled. With random, the seed of the run selects one",
       .to_case = set_case_shape,
       .mistake = "[-a-z]+"},
      {.name = "Numbers",
       .option = "--numbers",
       .toml_key = "cluster.numbers",
       .toml_type = TomlType::integer_list,
       .help =
           "The numbers of node1, node2, ... in o2cb or corosync: 0,64,254. With imported, those of the topology's cluster.conf or corosync.conf. Not for C++ cases",
       .to_topology = set_node_numbers,
       .only_scripts = true,
       .mistake = "[-0-9, ]+"},
      {.name = "Stack",
       .toml_key = "cluster.stack",
       .to_topology = [](const SettingValue& v, Topology& t) { t.stack = stack_name_of(v); },
       .to_case =
           [](const SettingValue& v, CaseSpec& c) {
             c.any_stack = lower_case(v.text) == "any";
             if (!c.any_stack) c.stack = stack_name_of(v);
           },
       .spelling = kLooseSpelling,
       .default_text = "o2cb",
       .mistake = "((o2cb|o2cb-user|pacemaker|watch|dlm|controld)[, ]*)+",
       .choices = stack_setting_choices()},
      topology_setting("cluster.fence_method", TomlType::string,
                       [](const SettingValue& v, Topology& t) {
                         t.fence_method = choice_of(v, {"reset", "panic"}) == "panic" ? FenceMethod::panic
                                                                                      : FenceMethod::reset;
                       }),
      {.name = "Service",
       .option = "--service",
       .toml_key = "cluster.service",
       .help = "With o2cb, the nodes get that service and its configuration files",
       .to_topology = set_node_service<Topology>,
       .to_case = set_node_service<CaseSpec>,
       .choices = {"o2cb"}},

      {.name = "Memory",
       .option = "--memory",
       .toml_key = "node.memory",
       .toml_type = TomlType::size,
       .help = "Memory of each node: 512M, 2G. Default: that of the topology",
       .to_topology = [](const SettingValue& v, Topology& t) { t.memory = memory_size_of(v); },
       .to_case = [](const SettingValue& v, CaseSpec& c) { c.requirements.memory = memory_size_of(v); },
       .mistake = kNumberWithUnitValue},
      {.name = "Cpus",
       .option = "--cpus",
       .toml_key = "node.vcpus",
       .toml_type = TomlType::integer,
       .help = "CPUs of each node, 1 to 16. Default: those of the topology",
       .to_topology = [](const SettingValue& v, Topology& t) { t.vcpus = cpu_count_of(v); },
       .to_case = [](const SettingValue& v, CaseSpec& c) { c.requirements.cpus = cpu_count_of(v); },
       .mistake = kNumberWithUnitValue},
      topology_setting("node.image", TomlType::string, set_node_image),
      {.name = "Kernels",
       .toml_key = "node.kernels",
       .toml_type = TomlType::list,
       .to_topology = add_kernel_of_next_node,
       .to_case = add_kernels_by_node,
       .accumulates = true,
       .spelling = kLooseSpelling,
       .mistake = kAnyValue,
       .typical = "node[0-9]{0,2}=.*"},
      topology_setting("node.host_power", TomlType::boolean,
                       [](const SettingValue& v, Topology& t) { t.host_power = v.text == "true"; }),
      topology_setting("node.watchdog", TomlType::boolean,
                       [](const SettingValue& v, Topology& t) { t.watchdog = v.text == "true"; }),
      required_list_setting("Modules", "--modules", "node.modules",
                            "Kernel modules to load on every node: dm_multipath,nfsd"),
      required_list_setting("Packages", "--packages", "node.packages",
                            "Debian packages to add to the nodes' image: lvm2,strace", "[-A-Za-z0-9.+,]{2,}"),
      required_list_setting("Cmdline", "--cmdline", "node.cmdline",
                            "Parameters to add to the kernel command line: preempt=full"),
      required_list_setting(
          "Config", "--config", "node.config",
          "Kernel options: CONFIG_SECURITY_SMACK=y. If the kernel has other values, a whole kernel is compiled, once",
          R"(CONFIG_.*|\w+=[ymn])"),

      {.name = "DiskSize",
       .option = "--disk-size",
       .toml_key = "disk.size",
       .toml_type = TomlType::size,
       .help = "Size of each shared disk, a sparse file: 64M to 16T. Default: that of the topology",
       .to_topology = [](const SettingValue& v, Topology& t) { t.disk_size = disk_size_of(v); },
       .to_case = [](const SettingValue& v, CaseSpec& c) { c.requirements.disk_size = disk_size_of(v); },
       .mistake = kAnyValue},
      {.name = "DiskImage",
       .option = "--disk-image",
       .toml_key = "disk.image",
       .help = "A raw image or an o2image dump to use as the first volume. The file is never changed",
       .to_topology = set_disk_image<Topology>,
       .to_case = set_disk_image<CaseSpec>,
       .mistake = kAnyValue},
      {.name = "Volumes",
       .option = "--volumes",
       .toml_key = "disk.volumes",
       .toml_type = TomlType::integer,
       .help = "Number of shared volumes, 0 to 4. Not for C++ cases",
       .to_topology = [](const SettingValue& v, Topology& t) { t.volumes = number_of(v, 1, 4); },
       .to_case = [](const SettingValue& v, CaseSpec& c) { c.volumes = number_of(v, 0, 4); },
       .only_scripts = true,
       .spelling = kLooseSpelling,
       .default_text = "1",
       .mistake = kAnyValue,
       .typical = kWholeNumberValue},
      topology_setting("disk.slots", TomlType::integer,
                       [](const SettingValue& v, Topology& t) { t.slots = number_of(v, 1, 255); }),
      {.name = "SpareSlots",
       .toml_key = "disk.spare_slots",
       .toml_type = TomlType::integer,
       .to_topology = [](const SettingValue& v, Topology& t) { t.spare_slots = number_of(v, 0, 254); },
       .mistake = kAnyValue},
      {.name = "ReadOnly",
       .toml_key = "disk.read_only",
       .toml_type = TomlType::integer_list,
       .to_topology = [](const SettingValue& v, Topology& t) { t.read_only_nodes = read_only_nodes_of(v); },
       .to_case = [](const SettingValue& v, CaseSpec& c) { c.read_only_nodes = read_only_nodes_of(v); },
       .mistake = "(node|[-0-9, ])+"},
      {.name = "Format",
       .option = "--format",
       .toml_key = "disk.format",
       .help = "Options of mkfs, or a whole mkfs command: '-b 1024 -C 65536 --fs-features=usrquota'",
       .to_topology = add_format<Topology>,
       .to_case = add_format<CaseSpec>,
       .accumulates = true,
       .spelling = kLooseSpelling,
       .mistake = kAnyValue,
       .typical = R"(-\S.*)"},
      {.name = "Fs",
       .toml_key = "disk.file_system",
       .to_topology = [](const SettingValue& v, Topology& t) { t.file_system = file_system_name_of(v); },
       .to_case = [](const SettingValue& v, CaseSpec& c) { OnFileSystem(file_system_name_of(v))(c); },
       .spelling = kLooseSpelling,
       .default_text = "ocfs2",
       .mistake = kAnyValue,
       .choices = {"ocfs2", "gfs2"}},
      required_list_setting("Mount", "--mount", "disk.mount",
                            "Mount options, or a line of fstab or /proc/mounts: noatime,data=writeback",
                            R"((\S+\s+){2,4}(ocfs2|gfs2)\s+\S*[,=].*)"),
      {.name = "Storage",
       .toml_key = "disk.storage",
       .to_topology = set_storage_name<Topology>,
       .to_case = set_storage_name<CaseSpec>,
       .spelling = kLooseSpelling,
       .default_text = kPlainStorage,
       .choices = storage_names()},

      {.name = "Heartbeat",
       .option = "--heartbeat",
       .toml_key = "heartbeat.mode",
       .help = "The disk heartbeat of o2cb: local or global. Default: that of the volume, or local",
       .to_topology = set_disk_heartbeat<Topology>,
       .to_case = set_disk_heartbeat<CaseSpec>,
       .default_text = "local",
       .choices = {"local", "global"}},
      topology_setting("heartbeat.dead_threshold", TomlType::integer,
                       [](const SettingValue& v, Topology& t) {
                         t.dead_threshold = static_cast<unsigned>(number_of(v, 3, 254));
                       }),
      topology_setting(
          "o2net.idle_timeout", TomlType::time,
          [](const SettingValue& v, Topology& t) { t.idle_timeout = duration_of(v, 500ms, 600s); }),
      topology_setting(
          "o2net.keepalive_delay", TomlType::time,
          [](const SettingValue& v, Topology& t) { t.keepalive_delay = duration_of(v, 50ms, 600s); }),
      topology_setting(
          "o2net.reconnect_delay", TomlType::time,
          [](const SettingValue& v, Topology& t) { t.reconnect_delay = duration_of(v, 50ms, 600s); }),
      topology_setting("dlm.token", TomlType::time,
                       [](const SettingValue& v, Topology& t) { t.token = duration_of(v, 1s, 120s); }),
      {.name = "DlmProtocol",
       .toml_key = "dlm.protocol",
       .to_topology = set_dlm_protocol,
       .default_text = "tcp",
       .mistake = kAnyValue},
      {.name = "CorosyncLinks",
       .toml_key = "dlm.links",
       .toml_type = TomlType::integer,
       .to_topology = [](const SettingValue& v,
                         Topology& t) { t.corosync_links = number_of(v, 1, kMaxCorosyncLinks); },
       .default_text = "1",
       .mistake = kAnyValue},
      topology_setting("dlm.corosync", TomlType::list, add_corosync_option),

      {.name = "Guards",
       .to_case = [](const SettingValue& v, CaseSpec& c) { c.guards = v.text; },
       .spelling = Setting::Spelling::free_text},
      {.name = "Topology",
       .to_case = set_case_topology,
       .spelling = kLooseSpelling,
       .mistake = kAnyValue,
       .typical = R"(\S*(-node|\.toml|kernel-defaults|smp|-idle-first))"},
      {.name = "Kernel",
       .to_case = [](const SettingValue& v, CaseSpec& c) { c.flavour = kernel_name_of(v, v.text); },
       .spelling = kLooseSpelling,
       .mistake = kAnyValue,
       .typical = R"((patched|stock|lab|debug|kasan|gcov|debian(-[0-9]\S*)?)(@\S+)?)"},
      {.name = "Ready",
       .to_case = set_ready_state,
       .spelling = kLooseSpelling,
       .default_text = "mounted",
       .mistake = kAnyValue},
      // Inodes have a mode, too: "0644", "-rw-r--r--".
      {.name = "Mode",
       .to_case = set_membership_mode,
       .spelling = kLooseSpelling,
       .default_text = "disk",
       .mistake = "(?!.[-r][-w])[A-Za-z].*",
       .choices = {"disk", "user"}},
      {.name = "Selection",
       .to_case =
           [](const SettingValue& v, CaseSpec& c) {
             c.selection =
                 choice_of(v, {"lab-test", "nightly"}) == "nightly" ? Selection::nightly : Selection::ci;
           },
       .spelling = kLooseSpelling,
       .mistake = kAnyValue},
      {.name = "Clock",
       .to_case =
           [](const SettingValue& v, CaseSpec& c) {
             c.real_time = choice_of(v, {"auto", "real"}) == "real";
           },
       .default_text = "real",
       .mistake = "[0-9]{1,2}",
       .choices = {"auto", "real"}},
      {.name = "Timeout",
       .option = "--timeout",
       .help =
           "Time limit of a script, a reproducer or an external suite: 300, 300s or 5m. Default: 900 s; 60 s for a reproducer",
       .to_case = set_time_limit,
       .only_scripts = true,
       .spelling = kLooseSpelling,
       .default_text = "900",
       .mistake = kAnyValue,
       .typical = "[0-9]{1,5}( ?(s|secs?|seconds))?"},
      {.name = "Arguments", .only_reproducers = true, .spelling = Setting::Spelling::free_text},
      {.name = "Directory", .only_reproducers = true, .spelling = Setting::Spelling::free_text},
  };
  return rows;
}

}  // namespace o2lab
