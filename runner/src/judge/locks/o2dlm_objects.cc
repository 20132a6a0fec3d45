// SPDX-License-Identifier: GPL-2.0-or-later
// Implements find_unused_o2dlm_objects() of lock_objects.h.
#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/strings.h"
#include "judge/locks/lock_objects.h"
#include "judge/locks/o2dlm_dump.h"

namespace o2lab {

namespace {

/// One domain, by node.
struct DomainOnNode {
  DomainDump dump;
  std::string uuid;
  const LockObjectDump* sections;
};
using O2dlmDomain = std::map<int, DomainOnNode>;

bool node_has_resource(const O2dlmDomain& domain, int node, const std::string& name) {
  return domain.contains(node) && domain.at(node).dump.resources.contains(name);
}

bool owner_has_lock(const O2dlmDomain& domain, const std::string& name, const DumpedLock& lock) {
  if (!domain.contains(lock.node)) return false;
  const auto [first, end] = domain.at(lock.node).dump.resources.equal_range(name);
  return std::any_of(first, end, [&](const auto& copy) { return copy.second.has_lock(lock); });
}

/// Returns the kind of leak that the resource would be if it stayed as it is, or null if it is in use.
const char* resource_leak_kind(const O2dlmDomain& domain, int node, const std::string& name,
                               const DumpedResource& resource) {
  for (const DumpedLock& lock : resource.locks)
    if (lock.node != node && (resource.master != node || !owner_has_lock(domain, name, lock)))
      return "stale copy of another node's lock";
  if (resource.inflight_locks > 0) return "inflight reference without a request";
  if (resource.reserved_callbacks > 0) return "callback reserved and never delivered";
  for (const int other : resource.referring_nodes)
    if (resource.master == node && !node_has_resource(domain, other, name))
      return "reference of a node that lacks the resource";
  if (!resource.locks.empty()) return nullptr;
  // The master keeps a resource until the other nodes have purged theirs.
  if (resource.master == node && resource.referring_nodes.size() > resource.referring_nodes.count(node))
    return nullptr;
  if (resource.is_on_purge_list != 0) return "resource stuck on the purge list";
  if (!resource.referring_nodes.empty()) return "unused resource with a stale reference map";
  return resource.state != 0 ? "unused resource stuck in a state" : "unused resource not on the purge list";
}

void add_unused_resources(const O2dlmDomain& domain, int node, UnusedLockObjects& out) {
  const auto& [dump, uuid, sections] = domain.at(node);
  std::optional<std::multiset<std::string>> wanted = sections->file_system_locks(uuid);
  for (const auto& [name, resource] : dump.resources) {
    if (name == "$RECOVERY") continue;  // never purged
    const char* kind = resource_leak_kind(domain, node, name, resource);
    for (const DumpedLock& lock : resource.locks) {
      if (lock.node != node || !wanted) continue;
      if (const auto found = wanted->find(name); found != wanted->end())
        wanted->erase(found);
      else
        kind = "lock that the file system has dropped";
    }
    if (kind == nullptr) continue;
    out.add(fmt::format("{} {} {} {} {}", node, uuid, name, resource.last_used, kind), kind,
            fmt::format("{} on node{} (master node{}, state {:#x}, references [{}])", name, node,
                        resource.master, resource.state, fmt::join(resource.referring_nodes, " ")));
  }
}

/// Describes the first entry of the file mle_state, whose lines start with "NAME\tTYPE\tmas=".
std::string first_mle_text(const std::string* mle_state) {
  for (const std::string& line : split_lines(mle_state == nullptr ? "" : *mle_state))
    if (const std::vector<std::string> words = split_words(line);
        contains(line, "\tmas=") && words.size() > 2)
      return fmt::format("type {} for {}", words[1], words[0]);
  return "unhashed";
}

/// The totals are part of the keys, because a busy node always has some objects on their way.
void add_counted_objects(const DomainOnNode& one, UnusedLockObjects& out) {
  const DomainDump& dump = one.dump;
  const std::string key =
      fmt::format("{} {} {} {}", dump.node, one.uuid, dump.resources_ever, dump.mles_ever);
  if (dump.mle_count > 0)
    out.add(key + " mle", "master list entry left",
            fmt::format("{} on node{} ({} in all)", first_mle_text(one.sections->find("mle " + one.uuid)),
                        dump.node, dump.mle_count));
  if (dump.resource_count > dump.resources.size())
    out.add(key + " purged", "purged resource not freed",
            fmt::format("node{} has {}", dump.node, dump.resource_count - dump.resources.size()));
}

std::string o2dlm_inconclusive_reason(const O2dlmDomain& domain) {
  std::set<int> members;
  for (const auto& entry : domain) members.insert(entry.first);
  for (const auto& [node, one] : domain) {
    if (one.dump.members != members || !one.dump.recovering.empty())
      return "the members of a domain are changing";
    if (one.dump.has_cut_resource) return "a resource has more locks than debugfs shows";
  }
  return "";
}

}  // namespace

UnusedLockObjects find_unused_o2dlm_objects(const LockObjectDumps& dumps, const NodeNumbers& numbers) {
  UnusedLockObjects out;
  std::map<std::string, O2dlmDomain> domains;
  for (const auto& [node, sections] : dumps) {
    size_t resources = 0, locks = 0, mles = 0;
    for (const auto& [uuid, text] : sections.with_prefix("o2dlm"))
      for (const DomainDump& dump : parse_lock_dump(text, numbers)) {
        resources += dump.resource_count;
        mles += dump.mle_count;
        for (const auto& entry : dump.resources) locks += entry.second.locks.size();
        domains[uuid].insert({dump.node, {dump, uuid, &sections}});
      }
    out.add_slab_surplus(node, sections, "o2dlm_lockres", resources);
    out.add_slab_surplus(node, sections, "o2dlm_lock", locks);
    out.add_slab_surplus(node, sections, "o2dlm_mle", mles);
  }
  for (const auto& [uuid, domain] : domains) {
    if (std::string reason = o2dlm_inconclusive_reason(domain); !reason.empty())
      return {.inconclusive_reason = std::move(reason)};
    for (const auto& [node, one] : domain) {
      add_unused_resources(domain, node, out);
      add_counted_objects(one, out);
      ++out.lockspaces;
      out.resources += one.dump.resources.size();
    }
  }
  return out;
}

}  // namespace o2lab
