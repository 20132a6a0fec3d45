// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/locks/o2dlm_dump.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/text/strings.h"

namespace o2lab {

namespace {

std::set<int> node_numbers_in(std::string_view line) {
  std::set<int> out;
  for (const std::string& word : split_words(line))
    if (const auto number = parse_number<int>(word)) out.insert(*number);
  return out;
}

void parse_domain_line(const std::string& line, DomainDump& domain) {
  std::sscanf(line.c_str(), "Thread Pid: %*d Node: %d", &domain.node);
  std::sscanf(line.c_str(), "Lock Resources: %zu (%zu)", &domain.resource_count, &domain.resources_ever);
  std::sscanf(line.c_str(), "MLEs: %zu (%zu)", &domain.mle_count, &domain.mles_ever);
  if (line.starts_with("Domain Map:")) domain.members = node_numbers_in(line);
  if (line.starts_with("Recovery Map:")) domain.recovering = node_numbers_in(line);
}

void parse_resource_line(const std::string& line, DumpedResource& resource) {
  std::sscanf(line.c_str(), "LRES:1,%d,%u,%lld,%d,%*d,%*d,%d,%*d,%d", &resource.master, &resource.state,
              &resource.last_used, &resource.is_on_purge_list, &resource.inflight_locks,
              &resource.reserved_callbacks);
  if (line.starts_with("RMAP:")) resource.referring_nodes = node_numbers_in(line.substr(5));
  if (DumpedLock lock; std::sscanf(line.c_str(), "LOCK:1,%d,%d,%*d,%d,%*d:%lld", &lock.queue, &lock.mode,
                                   &lock.node, &lock.cookie) == 4)
    resource.locks.push_back(lock);
}

void translate_numbers_to_nodes(DomainDump& domain, const NodeNumbers& numbers) {
  domain.node = numbers.node_of(domain.node);
  domain.members = numbers.nodes_of(domain.members);
  domain.recovering = numbers.nodes_of(domain.recovering);
  for (auto& [name, resource] : domain.resources) {
    resource.master = numbers.node_of(resource.master);
    resource.referring_nodes = numbers.nodes_of(resource.referring_nodes);
    for (DumpedLock& lock : resource.locks) lock.node = numbers.node_of(lock.node);
  }
}

}  // namespace

bool DumpedResource::has_lock(const DumpedLock& lock) const {
  return std::ranges::any_of(
      locks, [&](const DumpedLock& one) { return one.node == lock.node && one.cookie == lock.cookie; });
}

std::vector<DomainDump> parse_lock_dump(const std::string& text, const NodeNumbers& numbers) {
  constexpr size_t kNearlyOnePage = 4000;
  std::vector<DomainDump> out;
  std::string name;
  DumpedResource resource;
  size_t resource_bytes = 0;
  for (const std::string& line : split_lines(text)) {
    if (line.starts_with("Domain: ")) out.push_back({line.substr(0, line.find("  Key: "))});
    if (out.empty()) continue;
    DomainDump& domain = out.back();
    parse_domain_line(line, domain);
    if (line.starts_with("NAME:")) {
      name = line.substr(5);
      resource = {};
      resource_bytes = 0;
    }
    parse_resource_line(line, resource);
    if (!name.empty() && (resource_bytes += line.size() + 1) > kNearlyOnePage) domain.has_cut_resource = true;
    if (line.empty() && !name.empty()) domain.resources.emplace(std::exchange(name, ""), resource);
  }
  for (DomainDump& domain : out) translate_numbers_to_nodes(domain, numbers);
  return out;
}

}  // namespace o2lab
