// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/corosync_import.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "cluster/topology.h"
#include "stack/corosync_options.h"
#include "stack/o2cb_import.h"

namespace o2lab {

namespace {

constexpr const char* kCorosyncBlanks = " \t\u00a0";
constexpr size_t kMaxCorosyncNesting = 8;

/// A line such as "token: 3000". The key has its sections: "totem.token".
struct CorosyncLine {
  std::string key, value, place;
};

struct CorosyncFile {
  std::vector<CorosyncLine> lines;
  size_t nodes = 0;
};

/// Returns the name of the section that the line opens, or an empty string.
std::string corosync_section_of(const std::string& line) {
  return line.ends_with('{') ? trimmed(line.substr(0, line.size() - 1), kCorosyncBlanks) : "";
}

bool is_corosync_file(const fs::path& file) {
  std::error_code error;
  return file.extension() != ".toml" && fs::is_regular_file(file, error) &&
         std::ranges::any_of(read_configuration_lines(file),
                             [](const std::string& line) { return corosync_section_of(line) == "totem"; });
}

/// The files of o2cb take precedence in a directory that has both.
fs::path find_corosync_file(const fs::path& argument) {
  std::error_code error;
  if (!fs::is_directory(argument, error)) return is_corosync_file(argument) ? argument : fs::path();
  const std::vector<fs::path> files = topology_files_in(argument);
  return files.size() == 1 && is_corosync_file(files.front()) ? files.front() : fs::path();
}

CorosyncFile read_corosync_file(const fs::path& file) {
  CorosyncFile out;
  std::vector<std::string> sections;
  int number = 0;
  for (const std::string& text : read_configuration_lines(file)) {
    const std::string place = fmt::format("{}:{}", file.native(), ++number),
                      line = trimmed(text, kCorosyncBlanks);
    const size_t colon = line.find(':');
    if (line.empty()) continue;
    if (const std::string name = corosync_section_of(line);
        !name.empty() && sections.size() < kMaxCorosyncNesting) {
      sections.push_back(name);
      if (sections == std::vector<std::string>{"nodelist", "node"}) ++out.nodes;
    } else if (line == "}" && !sections.empty()) {
      sections.pop_back();
    } else if (colon != std::string::npos && !sections.empty()) {
      out.lines.push_back(
          {fmt::format("{}.{}", fmt::join(sections, "."), trimmed(line.substr(0, colon), kCorosyncBlanks)),
           trimmed(line.substr(colon + 1), kCorosyncBlanks), place});
    } else {
      fail(ErrorKind::input, "{}: \"{}\" is not part of corosync's configuration: remove this line", place,
           to_truncated_line(line));
    }
  }
  if (!sections.empty())
    fail(ErrorKind::input, "{}:{}: the section {} has no end: is the file complete?", file.native(), number,
         to_truncated_line(sections.back()));
  return out;
}

/// Returns whether the lab's own file has this line too, or replaces it without changing the behaviour.
bool is_implied_by_lab(const CorosyncLine& line) {
  static const std::map<std::string, std::string> implied{{"totem.version", "2"},
                                                          {"totem.transport", "knet"},
                                                          {"totem.crypto_cipher", "none"},
                                                          {"totem.crypto_hash", "none"},
                                                          {"totem.secauth", "off"},
                                                          {"quorum.provider", "corosync_votequorum"},
                                                          {"nodelist.node.quorum_votes", "1"}};
  const auto found = implied.find(line.key);
  return (found != implied.end() && found->second == line.value) || line.key.starts_with("logging.") ||
         std::ranges::count(
             split_words("totem.config_version totem.cluster_uuid nodelist.node.name nodelist.node.nodeid "
                         "nodelist.node.ring0_addr"),
             line.key) > 0;
}

int corosync_token_ms(const CorosyncLine& line) {
  const int token = parse_number<int>(line.value).value_or(0);
  if (token < 1000 || token > 120'000)
    fail(ErrorKind::input, "{}: token is \"{}\": use a number from 1000 to 120000", line.place,
         to_truncated_line(line.value));
  return token;
}

/// Returns nothing unless each node has an ID of its own that the lab's corosync can use.
std::vector<int> corosync_node_ids(const CorosyncFile& in) {
  std::vector<int> ids;
  for (const CorosyncLine& line : in.lines)
    if (const int id = parse_number<int>(line.value).value_or(0); line.key == "nodelist.node.nodeid" &&
                                                                  id > 0 && id <= kMaxNodeNumber &&
                                                                  std::ranges::count(ids, id) == 0)
      ids.push_back(id);
  return ids.size() == in.nodes ? ids : std::vector<int>();
}

void convert_corosync_file(const CorosyncFile& in, ImportedCluster& out) {
  if (in.nodes > kMaxImportedNodes)
    fail(ErrorKind::input,
         "{}: the cluster has {} nodes, but the lab runs 1 to {}: list the nodes that the report involves",
         out.file.native(), in.nodes, kMaxImportedNodes);
  std::string name;
  int token = 3000, links = 1;
  std::map<std::string, std::string> options;
  std::vector<std::string> ignored;
  for (const CorosyncLine& line : in.lines) {
    // The lab numbers its nodes itself, so it cannot take a list of node IDs.
    const bool names_nodes =
        line.key == "quorum.auto_tie_breaker_node" && line.value != "lowest" && line.value != "highest";
    if (line.key == "totem.cluster_name") {
      name = line.value;
    } else if (line.key == "totem.token") {
      token = corosync_token_ms(line);
    } else if (line.key == "nodelist.node.ring1_addr") {
      links = 2;
    } else if (is_corosync_option(line.key) && !names_nodes) {
      if (const std::string error = corosync_option_error(line.key, line.value); !error.empty())
        fail(ErrorKind::input, "{}: {}", line.place, error);
      options[line.key] = line.value;
    } else if (!is_implied_by_lab(line) && std::ranges::count(ignored, line.key) == 0) {
      ignored.push_back(line.key);
      out.warnings.push_back(fmt::format("{}: the lab ignores {}", line.place, to_truncated_line(line.key)));
    }
  }
  out.numbers = corosync_node_ids(in);
  size_t nodes = in.nodes;
  if (nodes == 0) {
    // A cluster with multicast needs no list of nodes.
    const auto votes = options.find("quorum.expected_votes");
    nodes = votes == options.end()
                ? 3
                : std::clamp<size_t>(*parse_number<size_t>(votes->second), 1, kMaxImportedNodes);
    out.warnings.push_back(
        fmt::format("{}: the file lists no nodes, so the lab assumes {}", out.file.native(), nodes));
  }
  // The lab's own file sets two_node for two nodes, which is also the best substitute for a quorum device.
  const bool has_device =
      std::ranges::any_of(ignored, [](const std::string& key) { return key.starts_with("quorum.device."); });
  if (nodes == 2 && !has_device) options.try_emplace("quorum.two_node", "0");
  if (nodes == 2 && has_device)
    out.warnings.push_back(fmt::format(
        "{}: the lab has no quorum device and sets two_node instead, so either node can win a split",
        out.file.native()));
  std::vector<std::string> items;
  for (const auto& [key, value] : options) items.push_back(fmt::format("\"{}={}\"", key, value));
  out.toml = fmt::format(
      "[cluster]\nname = \"{}\"\nnodes = {}\nstack = \"dlm\"\n\n[node]\nhost_power = true\n\n[dlm]\ntoken = \"{} ms\"\nlinks = {}\ncorosync = [{}]\n",
      importable_cluster_name(name, out), nodes, token, links, fmt::join(items, ", "));
}

}  // namespace

std::optional<ImportedCluster> import_corosync_cluster(const fs::path& argument) {
  const fs::path file = find_corosync_file(argument);
  if (file.empty()) return std::nullopt;
  ImportedCluster out{file, "", {}};
  convert_corosync_file(read_corosync_file(file), out);
  return out;
}

}  // namespace o2lab
