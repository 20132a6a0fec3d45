// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/audit_compare.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "stack/o2cb.h"

namespace o2lab {

namespace {

struct View {
  NodeSet live, connected;
  std::map<std::string, NodeSet> domains;
  std::set<std::string> mounted;  ///< devices
};

View parse_view(const std::string& text) {
  View view;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) {
    std::istringstream words(line);
    std::string what;
    std::string rest;
    words >> what;
    if (what == "mounted") {
      words >> rest;
      view.mounted.insert(rest);
      continue;
    }
    if (what == "domain") {
      std::string name;
      words >> name;
      std::getline(words, rest);
      view.domains[name] = parse_nodes(rest);
      continue;
    }
    std::getline(words, rest);
    (what == "live" ? view.live : view.connected) = parse_nodes(rest);
  }
  return view;
}

std::string disagreement(const std::map<int, View>& views) {
  std::map<std::string, NodeSet> members;
  for (const auto& [node, view] : views)
    for (const auto& [domain, map] : view.domains) members[domain].insert(node);
  std::string wrong;
  for (const auto& [node, view] : views)
    if (view.mounted.size() > view.domains.size())
      wrong += fmt::format("node{} is in {} domains, but has {} mounted; ", node, view.domains.size(),
                           fmt::join(view.mounted, ", "));
  for (const auto& [domain, joined] : members)
    for (const int node : joined) {
      const View& view = views.at(node);
      if (view.domains.at(domain) != joined)
        wrong += fmt::format("node{} has nodes {} in its map of domain {}, but nodes {} are in it; ", node,
                             text_of(view.domains.at(domain)), domain, text_of(joined));
      for (const int other : joined) {
        if (other == node) continue;
        if (view.live.count(other) == 0) wrong += fmt::format("node{} does not see node{} up; ", node, other);
        if (view.connected.count(other) == 0)
          wrong += fmt::format("node{} is not connected to node{}; ", node, other);
      }
    }
  return wrong.empty() ? "" : wrong.substr(0, wrong.size() - 2);
}

/// What one node knows of a file: facts by name, in the order in which it prints them.
using Facts = std::vector<std::pair<std::string, std::string>>;
/// What one node knows of a volume, by path.
using Tree = std::map<std::string, Facts>;

constexpr const char* kMissing = "missing";
/// A volume that has come apart would fill the report with its files.
constexpr size_t kMostNamed = 10;

/// Reads "PATH<tab>NAME=VALUE<tab>NAME=VALUE…".
std::pair<std::string, Facts> parse_entry(const std::string& line) {
  std::istringstream in(line);
  std::string path;
  std::getline(in, path, '\t');
  Facts facts;
  for (std::string fact; std::getline(in, fact, '\t');)
    if (const size_t equals = fact.find('='); equals != std::string::npos)
      facts.emplace_back(fact.substr(0, equals), fact.substr(equals + 1));
  return {path, facts};
}

/// By mount point and node.
std::map<std::string, std::map<int, Tree>> by_volume(const std::map<int, std::string>& answers) {
  std::map<std::string, std::map<int, Tree>> out;
  for (const auto& [node, text] : answers) {
    std::istringstream in(text);
    Tree* tree = nullptr;
    for (std::string line; std::getline(in, line);)
      if (line.starts_with("V "))
        tree = &out[line.substr(2)][node];
      else if (tree != nullptr)
        tree->insert(parse_entry(line));
  }
  return out;
}

std::string on(const NodeSet& nodes) {
  return fmt::format("on node{} {}", nodes.size() > 1 ? "s" : "", text_of(nodes));
}

/// The values that nodes have for one fact.
using Values = std::vector<std::pair<std::string, NodeSet>>;

Values values_of(const std::string& name, const std::map<int, const Facts*>& known) {
  Values values;
  for (const auto& [node, facts] : known) {
    const auto fact =
        std::find_if(facts->begin(), facts->end(), [&](const auto& f) { return f.first == name; });
    const std::string value = fact == facts->end() ? kMissing : fact->second;
    auto same = std::find_if(values.begin(), values.end(), [&](const auto& v) { return v.first == value; });
    if (same == values.end()) same = values.insert(same, {value, {}});
    same->second.insert(node);
  }
  return values;
}

/// Empty, or "mode is 0644 on nodes 1 3, 0600 on node 2; owner is …".
std::string differences(const std::map<int, const Facts*>& known, FileTimes times) {
  std::string out;
  const std::string type = values_of("type", known).front().first;
  const bool file = type == "file";
  std::set<std::string> compared;
  for (const auto& [node, facts] : known)
    for (const auto& [name, value] : *facts) {
      if (!compared.insert(name).second) continue;
      if (file && times == FileTimes::differ && (name == "mtime" || name == "ctime")) continue;
      // Only the node that allocated a cluster of the index counts it, until it reads the inode again.
      if (type == "directory" && name == "blocks") continue;
      const Values values = values_of(name, known);
      if (values.size() < 2) continue;
      out += fmt::format("{}{} is", out.empty() ? "" : "; ", name);
      for (const auto& [text, nodes] : values)
        out += fmt::format("{} {} {}", &text == &values.front().first ? "" : ",", text, on(nodes));
      // Two files of one name: nothing else has to be the same.
      if (name == "inode") return out;
    }
  return out;
}

/// What is wrong with one path, or nothing.
std::string wrong_with(const std::string& path, const std::map<int, Tree>& trees, FileTimes times) {
  std::map<int, const Facts*> known;
  NodeSet with, without;
  for (const auto& [node, tree] : trees) {
    const auto found = tree.find(path);
    (found == tree.end() ? without : with).insert(node);
    if (found != tree.end()) known[node] = &found->second;
  }
  std::string wrong;
  // A file that no node can read is wrong as well, so this is no comparison.
  for (const auto& [error, nodes] : values_of("error", known))
    if (error != kMissing)
      wrong += fmt::format("{}cannot be read {}: {}", wrong.empty() ? "" : "; ", on(nodes), error);
  if (wrong.empty() && !without.empty()) wrong = fmt::format("exists {}, but not {}", on(with), on(without));
  if (wrong.empty()) wrong = differences(known, times);
  return wrong.empty() ? "" : path + ": " + wrong;
}

}  // namespace

Agreement compare_views(const std::map<int, std::string>& answers) {
  std::map<int, View> views;
  size_t domains = 0;
  for (const auto& [node, text] : answers) {
    views[node] = parse_view(text);
    domains += views[node].domains.size();
  }
  return {fmt::format("{} nodes, {} domain maps", views.size(), domains), disagreement(views)};
}

Agreement compare_contents(const std::map<int, std::string>& answers, FileTimes times) {
  Agreement out;
  size_t files = 0, readers = 0, wrong = 0;
  const auto volumes = by_volume(answers);
  for (const auto& [volume, trees] : volumes) {
    readers += trees.size();
    std::set<std::string> paths;
    for (const auto& [node, tree] : trees)
      for (const auto& [path, facts] : tree) paths.insert(path);
    files += paths.size();
    for (const std::string& path : paths) {
      const std::string found = wrong_with(path, trees, times);
      if (found.empty() || ++wrong > kMostNamed) continue;
      out.wrong += (out.wrong.empty() ? "" : "; ") + found;
    }
  }
  if (wrong > kMostNamed) out.wrong += fmt::format("; {} more files differ", wrong - kMostNamed);
  if (readers > volumes.size() || !out.wrong.empty())
    out.looked_at = fmt::format("{} files, {} mounts{}", files, readers,
                                times == FileTimes::differ ? ", without the times of regular files" : "");
  return out;
}

}  // namespace o2lab
