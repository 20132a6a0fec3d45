// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/audits/audit_compare.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "stack/o2cb.h"

namespace o2lab {

namespace {

struct NodeMembershipView {
  NodeSet live, connected;
  bool knows_connections = true;
  std::map<std::string, NodeSet> domains;
  std::set<std::string> mounted;  ///< the block devices that the node has mounted
};

NodeMembershipView parse_membership_view(const std::string& text, const NodeNumbers& numbers) {
  NodeMembershipView view;
  for (const std::string& line : split_lines(text)) {
    std::istringstream words(line);
    std::string keyword;
    std::string rest;
    words >> keyword;
    if (keyword == "connections-unknown") {
      view.knows_connections = false;
      continue;
    }
    if (keyword == "mounted") {
      words >> rest;
      view.mounted.insert(rest);
      continue;
    }
    if (keyword == "domain") {
      std::string name;
      words >> name;
      std::getline(words, rest);
      view.domains[name] = numbers.nodes_of(parse_nodes(rest));
      continue;
    }
    std::getline(words, rest);
    (keyword == "live" ? view.live : view.connected) = numbers.nodes_of(parse_nodes(rest));
  }
  return view;
}

std::string describe_membership_mismatches(const std::map<int, NodeMembershipView>& views) {
  std::map<std::string, NodeSet> members;
  for (const auto& [node, view] : views)
    for (const auto& [domain, map] : view.domains) members[domain].insert(node);
  std::string mismatches;
  for (const auto& [node, view] : views)
    if (view.mounted.size() > view.domains.size())
      mismatches += fmt::format("node{} is in {} domains, but has {} mounted; ", node, view.domains.size(),
                                fmt::join(view.mounted, ", "));
  for (const auto& [domain, joined] : members)
    for (const int node : joined) {
      const NodeMembershipView& view = views.at(node);
      if (view.domains.at(domain) != joined)
        mismatches += fmt::format("node{} has nodes {} in its map of domain {}, but nodes {} are in it; ",
                                  node, text_of(view.domains.at(domain)), domain, text_of(joined));
      for (const int other : joined) {
        if (other == node) continue;
        if (view.live.count(other) == 0)
          mismatches += fmt::format("node{} does not see node{} up; ", node, other);
        if (view.knows_connections && view.connected.count(other) == 0)
          mismatches += fmt::format("node{} is not connected to node{}; ", node, other);
      }
    }
  return mismatches.empty() ? "" : mismatches.substr(0, mismatches.size() - 2);
}

/// The attributes of a file as one node sees them: names and values in the order of the node's output.
using FileAttributes = std::vector<std::pair<std::string, std::string>>;
/// The files of a volume as one node sees them, keyed by path.
using Tree = std::map<std::string, FileAttributes>;

constexpr const char* kMissingValuePlaceholder = "missing";
/// Limits the files named in a finding. A badly inconsistent volume would otherwise fill the report.
constexpr size_t kMaxListedFiles = 10;

/// Parses one line of a file listing, "PATH<tab>NAME=VALUE<tab>NAME=VALUE…", into the path and its
/// attributes.
std::pair<std::string, FileAttributes> parse_file_listing_line(const std::string& line) {
  std::istringstream in(line);
  std::string path;
  std::getline(in, path, '\t');
  FileAttributes attributes;
  for (std::string attribute; std::getline(in, attribute, '\t');)
    if (const size_t equals = attribute.find('='); equals != std::string::npos)
      attributes.emplace_back(attribute.substr(0, equals), attribute.substr(equals + 1));
  return {path, attributes};
}

/// Parses the nodes' output into file trees, keyed by mount point and node.
std::map<std::string, std::map<int, Tree>> parse_file_trees_by_volume(
    const std::map<int, std::string>& outputs) {
  std::map<std::string, std::map<int, Tree>> out;
  for (const auto& [node, text] : outputs) {
    Tree* tree = nullptr;
    for (const std::string& line : split_lines(text))
      if (line.starts_with("V "))
        tree = &out[line.substr(2)][node];
      else if (tree != nullptr)
        tree->insert(parse_file_listing_line(line));
  }
  return out;
}

std::string format_on_nodes_phrase(const NodeSet& nodes) {
  return fmt::format("on node{} {}", nodes.size() > 1 ? "s" : "", text_of(nodes));
}

/// The distinct values of one attribute, each with the nodes that see it.
using Values = std::vector<std::pair<std::string, NodeSet>>;

Values distinct_attribute_values(const std::string& name,
                                 const std::map<int, const FileAttributes*>& by_node) {
  Values values;
  for (const auto& [node, attributes] : by_node) {
    const auto attribute =
        std::find_if(attributes->begin(), attributes->end(), [&](const auto& f) { return f.first == name; });
    const std::string value = attribute == attributes->end() ? kMissingValuePlaceholder : attribute->second;
    auto same = std::find_if(values.begin(), values.end(), [&](const auto& v) { return v.first == value; });
    if (same == values.end()) same = values.insert(same, {value, {}});
    same->second.insert(node);
  }
  return values;
}

/// Describes the attributes on which the nodes disagree: "mode is 0644 on nodes 1 3, 0600 on node 2; owner is
/// …". Returns an empty string if they agree.
std::string describe_attribute_differences(const std::map<int, const FileAttributes*>& by_node,
                                           FileTimes times) {
  std::string out;
  const std::string type = distinct_attribute_values("type", by_node).front().first;
  const bool file = type == "file";
  std::set<std::string> compared;
  for (const auto& [node, attributes] : by_node)
    for (const auto& [name, value] : *attributes) {
      if (!compared.insert(name).second) continue;
      if (file && times == FileTimes::differ && (name == "mtime" || name == "ctime")) continue;
      // The block count of a directory may differ between nodes. Only the node that allocated a cluster for
      // the directory index counts that cluster, until it reads the inode again.
      if (type == "directory" && name == "blocks") continue;
      const Values values = distinct_attribute_values(name, by_node);
      if (values.size() < 2) continue;
      out += fmt::format("{}{} is", out.empty() ? "" : "; ", name);
      for (const auto& [text, nodes] : values)
        out += fmt::format("{} {} {}", &text == &values.front().first ? "" : ",", text,
                           format_on_nodes_phrase(nodes));
      // Different inodes are different files, so comparing further attributes is pointless.
      if (name == "inode") return out;
    }
  return out;
}

/// Describes how the nodes disagree about one path. Returns an empty string if they agree.
std::string path_mismatch_error(const std::string& path, const std::map<int, Tree>& trees, FileTimes times) {
  std::map<int, const FileAttributes*> by_node;
  NodeSet with, without;
  for (const auto& [node, tree] : trees) {
    const auto found = tree.find(path);
    (found == tree.end() ? without : with).insert(node);
    if (found != tree.end()) by_node[node] = &found->second;
  }
  std::string mismatches;
  // A read error is reported even if all nodes get the same one.
  for (const auto& [error, nodes] : distinct_attribute_values("error", by_node))
    if (error != kMissingValuePlaceholder)
      mismatches += fmt::format("{}cannot be read {}: {}", mismatches.empty() ? "" : "; ",
                                format_on_nodes_phrase(nodes), error);
  if (mismatches.empty() && !without.empty())
    mismatches =
        fmt::format("exists {}, but not {}", format_on_nodes_phrase(with), format_on_nodes_phrase(without));
  if (mismatches.empty()) mismatches = describe_attribute_differences(by_node, times);
  return mismatches.empty() ? "" : path + ": " + mismatches;
}

}  // namespace

NodeComparisonResult compare_membership_views(const std::map<int, std::string>& outputs,
                                              const NodeNumbers& numbers) {
  std::map<int, NodeMembershipView> views;
  size_t domains = 0;
  for (const auto& [node, text] : outputs) {
    views[node] = parse_membership_view(text, numbers);
    domains += views[node].domains.size();
  }
  const bool is_complete = std::ranges::all_of(
      views, [](const auto& view) { return view.second.knows_connections || view.second.domains.empty(); });
  return {
      format_count_with_noun(views.size(), "node") + ", " + format_count_with_noun(domains, "domain map"),
      describe_membership_mismatches(views),
      is_complete ? "" : "DLM's connections are not checked: that needs Linux 5.14 and CONFIG_DLM_DEBUG=y"};
}

NodeComparisonResult compare_file_listings(const std::map<int, std::string>& outputs, FileTimes times) {
  NodeComparisonResult out;
  size_t files = 0, readers = 0, wrong = 0;
  const auto volumes = parse_file_trees_by_volume(outputs);
  for (const auto& [volume, trees] : volumes) {
    readers += trees.size();
    std::set<std::string> paths;
    for (const auto& [node, tree] : trees)
      for (const auto& [path, attributes] : tree) paths.insert(path);
    files += paths.size();
    for (const std::string& path : paths) {
      const std::string found = path_mismatch_error(path, trees, times);
      if (found.empty() || ++wrong > kMaxListedFiles) continue;
      out.mismatches += (out.mismatches.empty() ? "" : "; ") + found;
    }
  }
  if (wrong > kMaxListedFiles)
    out.mismatches += fmt::format("; {} more files differ", wrong - kMaxListedFiles);
  if (readers > volumes.size() || !out.mismatches.empty())
    out.summary_of_compared_items =
        fmt::format("{} files, {} mounts{}", files, readers,
                    times == FileTimes::differ ? ", without the times of regular files" : "");
  return out;
}

}  // namespace o2lab
