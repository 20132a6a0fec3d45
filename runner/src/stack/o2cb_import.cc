// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/o2cb_import.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

constexpr size_t kMaxImportedRegions = 4;

/// A stanza of cluster.conf, or the variables of /etc/default/o2cb.
struct O2cbStanza {
  std::string kind{}, place{};
  std::map<std::string, std::string> values{}, places{};

  std::string text(const std::string& key) const { return values.contains(key) ? values.at(key) : ""; }
  std::string required(const std::string& key) const {
    if (text(key).empty())
      fail(ErrorKind::input, "{}: this {} has no {}: is the file complete?", place, kind, key);
    return text(key);
  }
  int number(const std::string& key, int min, int max) const {
    const std::optional<int> value = parse_number<int>(required(key));
    if (!value || *value < min || *value > max)
      reject(key, fmt::format("use a number from {} to {}", min, max));
    return *value;
  }
  [[noreturn]] void reject(const std::string& key, const std::string& cause) const {
    fail(ErrorKind::input, "{}: {} is \"{}\": {}", places.at(key), key, to_truncated_line(text(key)), cause);
  }
};

struct O2cbConfiguration {
  std::vector<O2cbStanza> stanzas;
  O2cbStanza variables;

  std::vector<O2cbStanza> find(const std::string& kind, const std::string& key,
                               const std::string& value) const {
    std::vector<O2cbStanza> found;
    for (const O2cbStanza& stanza : stanzas)
      if (stanza.kind == kind && (value.empty() || stanza.required(key) == value)) found.push_back(stanza);
    return found;
  }
};

bool starts_o2cb_stanza(const std::string& line) {
  return line == "cluster:" || line == "node:" || line == "heartbeat:";
}

bool is_o2cb_file(const fs::path& file) {
  return std::ranges::any_of(read_configuration_lines(file), [&](const std::string& line) {
    if (line.starts_with("<cluster ") || line.starts_with("totem {"))
      fail(
          ErrorKind::input,
          "{}: the file configures cman or corosync, not o2cb: give a corosync.conf alone, or set dlm.token in a copy of lab/topologies/dlm-three-node.toml",
          file.native());
    return starts_o2cb_stanza(line) || line.starts_with("O2CB_");
  });
}

void read_o2cb_file(const fs::path& file, O2cbConfiguration& out) {
  if (!is_o2cb_file(file))
    fail(ErrorKind::input, "{}: neither a cluster.conf nor an /etc/default/o2cb", file.native());
  int number = 0;
  bool is_in_stanza = false;
  for (const std::string& line : read_configuration_lines(file)) {
    const std::string place = fmt::format("{}:{}", file.native(), ++number);
    if (line.empty()) continue;
    if (starts_o2cb_stanza(line)) {
      out.stanzas.push_back({line.substr(0, line.size() - 1), place});
      is_in_stanza = true;
      continue;
    }
    const size_t equals = line.find('=');
    const bool is_variable = line.starts_with("O2CB_");
    if (equals == std::string::npos || (!is_variable && !is_in_stanza))
      fail(ErrorKind::input, "{}: \"{}\" is not part of o2cb's configuration: remove this line", place,
           to_truncated_line(line));
    O2cbStanza& stanza = is_variable ? out.variables : out.stanzas.back();
    const std::string key = trimmed(line.substr(0, equals), " \t\u00a0");
    if (!is_variable && stanza.values.contains(key))
      fail(ErrorKind::input, "{}: this {} has {} twice: is a line such as node: missing?", place, stanza.kind,
           key);
    stanza.values[key] = trimmed(line.substr(equals + 1), " \t\"'\u00a0");
    stanza.places[key] = place;
  }
}

void warn_of_unknown_o2cb_keys(const O2cbStanza& stanza, ImportedCluster& out) {
  static const std::set<std::string> known{"name",
                                           "cluster",
                                           "number",
                                           "ip_address",
                                           "ip_port",
                                           "node_count",
                                           "heartbeat_mode",
                                           "region",
                                           "O2CB_ENABLED",
                                           "O2CB_STACK",
                                           "O2CB_BOOTCLUSTER",
                                           "O2CB_HEARTBEAT_THRESHOLD",
                                           "O2CB_IDLE_TIMEOUT_MS",
                                           "O2CB_KEEPALIVE_DELAY_MS",
                                           "O2CB_RECONNECT_DELAY_MS"};
  for (const auto& [key, place] : stanza.places)
    if (!known.contains(key))
      out.warnings.push_back(fmt::format("{}: the lab ignores {}", place, to_truncated_line(key)));
}

O2cbStanza choose_o2cb_cluster(const O2cbConfiguration& in, ImportedCluster& out) {
  const std::string boot = in.variables.text("O2CB_BOOTCLUSTER");
  if (in.find("cluster", "name", "").empty())
    fail(ErrorKind::input, "{}: the file has no stanza cluster: is it complete?", in.stanzas.front().place);
  const std::vector<O2cbStanza> clusters = in.find("cluster", "name", boot);
  if (clusters.empty()) in.variables.reject("O2CB_BOOTCLUSTER", "cluster.conf has no such cluster");
  if (clusters.size() > 1)
    out.warnings.push_back(
        fmt::format("{}: the lab starts only the first cluster: select another with O2CB_BOOTCLUSTER",
                    clusters[1].place));
  return clusters.front();
}

size_t count_o2cb_nodes(const O2cbConfiguration& in, const O2cbStanza& cluster, ImportedCluster& out) {
  std::vector<int>& numbers = out.numbers;
  for (const O2cbStanza& node : in.find("node", "cluster", cluster.required("name"))) {
    numbers.push_back(node.number("number", 0, 254));
    if (std::ranges::count(numbers, numbers.back()) > 1)
      node.reject("number", "another node has that number");
  }
  if (numbers.empty() || numbers.size() > kMaxImportedNodes)
    fail(ErrorKind::input,
         "{}: the cluster has {} nodes, but the lab runs 1 to {}: list the nodes that the report involves",
         cluster.place, numbers.size(), kMaxImportedNodes);
  if (const std::string count = cluster.text("node_count");
      !count.empty() && count != std::to_string(numbers.size()))
    out.warnings.push_back(fmt::format("{}: node_count differs from the {} listed nodes, which the lab uses",
                                       cluster.places.at("node_count"), numbers.size()));
  return numbers.size();
}

/// Returns the end of the table [heartbeat], and the table [o2net]. A missing value is the kernel's default.
std::string o2cb_timeouts_as_toml(const O2cbStanza& variables) {
  const auto value = [&](const char* key, int preset, int min, int max) {
    return variables.text(key).empty() ? preset : variables.number(key, min, max);
  };
  const int keepalive = value("O2CB_KEEPALIVE_DELAY_MS", 2000, 50, 600000),
            idle = value("O2CB_IDLE_TIMEOUT_MS", 30000, 500, 600000);
  if (keepalive >= idle)
    variables.reject(
        variables.text("O2CB_IDLE_TIMEOUT_MS").empty() ? "O2CB_KEEPALIVE_DELAY_MS" : "O2CB_IDLE_TIMEOUT_MS",
        "the kernel needs a keepalive delay below the idle timeout");
  return fmt::format(
      "dead_threshold = {}\n\n[o2net]\nidle_timeout = \"{} ms\"\nkeepalive_delay = \"{} ms\"\nreconnect_delay = \"{} ms\"\n",
      value("O2CB_HEARTBEAT_THRESHOLD", 31, 3, 254), idle, keepalive,
      value("O2CB_RECONNECT_DELAY_MS", 2000, 50, 600000));
}

void convert_o2cb_configuration(const O2cbConfiguration& in, ImportedCluster& out) {
  if (const std::string stack = in.variables.text("O2CB_STACK"); !stack.empty() && stack != "o2cb")
    in.variables.reject("O2CB_STACK",
                        "that stack does not use these files: select the stack dlm instead of this topology");
  warn_of_unknown_o2cb_keys(in.variables, out);
  for (const O2cbStanza& stanza : in.stanzas) warn_of_unknown_o2cb_keys(stanza, out);
  std::string name = in.variables.text("O2CB_BOOTCLUSTER"), mode;
  size_t nodes = 3, regions = 1;
  if (!in.stanzas.empty()) {
    const O2cbStanza cluster = choose_o2cb_cluster(in, out);
    name = cluster.required("name");
    nodes = count_o2cb_nodes(in, cluster, out);
    mode = cluster.text("heartbeat_mode").empty() ? "local" : cluster.text("heartbeat_mode");
    if (mode != "local" && mode != "global") cluster.reject("heartbeat_mode", "use local or global");
    if (mode == "global") regions = in.find("heartbeat", "cluster", name).size();
    if (regions > kMaxImportedRegions)
      out.warnings.push_back(fmt::format("{}: the lab has only {} of the {} heartbeat regions", cluster.place,
                                         kMaxImportedRegions, regions));
  }
  out.toml = fmt::format(
      "[cluster]\nname = \"{}\"\nnodes = {}\n\n[disk]\nvolumes = {}\n\n[heartbeat]\n{}{}",
      importable_cluster_name(name, out), nodes, std::clamp<size_t>(regions, 1, kMaxImportedRegions),
      mode.empty() ? "" : "mode = \"" + mode + "\"\n", o2cb_timeouts_as_toml(in.variables));
}

}  // namespace

std::vector<fs::path> topology_files_in(const fs::path& names, const fs::path& directory) {
  const fs::path argument = directory / names;
  std::error_code error;
  std::vector<fs::path> files;
  if (fs::is_directory(argument, error)) {
    // The service prefers sysconfig/o2cb, so that file is read last.
    for (const char* name : {"cluster.conf", "ocfs2/cluster.conf", "o2cb", "default/o2cb", "sysconfig/o2cb"})
      for (const fs::path& file : {argument / name, argument / "etc" / name})
        if (fs::is_regular_file(file, error)) files.push_back(file);
    for (const char* name : {"corosync.conf", "corosync/corosync.conf", "etc/corosync/corosync.conf"})
      if (files.empty() && fs::is_regular_file(argument / name, error)) files.push_back(argument / name);
    return files;
  }
  if (fs::exists(argument, error) || argument.extension() == ".toml") return {argument};
  // A comma separates two names only if a file precedes it, because directories may have commas too.
  std::string name;
  for (const std::string& part : split_at(names.native(), ',')) {
    name += (name.empty() ? "" : ",") + part;
    if (fs::is_regular_file(directory / name, error)) files.push_back(directory / std::exchange(name, ""));
  }
  if (!name.empty()) files.push_back(directory / name);
  return files;
}

bool is_topology_path(const fs::path& names, const fs::path& directory) {
  const std::vector<fs::path> files = topology_files_in(names, directory);
  std::error_code ignored;
  return !files.empty() && fs::exists(files.front(), ignored);
}

std::optional<ImportedCluster> import_o2cb_cluster(const fs::path& argument) {
  const std::vector<fs::path> files = topology_files_in(argument);
  if (files.empty())
    fail(ErrorKind::input,
         "{}: no such topology file: the directory has no cluster.conf, o2cb or corosync.conf",
         argument.native());
  std::error_code error;
  if (files.front() == argument &&
      (argument.extension() == ".toml" || !fs::is_regular_file(argument, error) || !is_o2cb_file(argument)))
    return std::nullopt;
  O2cbConfiguration configuration;
  for (const fs::path& file : files) read_o2cb_file(file, configuration);
  ImportedCluster out{files.front(), "", {}};
  convert_o2cb_configuration(configuration, out);
  return out;
}

}  // namespace o2lab
