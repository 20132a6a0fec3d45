// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/locks/lock_audit.h"

#include <algorithm>

#include "cluster/cluster.h"
#include "judge/audits/audit_table.h"
#include "judge/locks/o2dlm_dump.h"
#include "net/cluster_message.h"

namespace o2lab {

namespace {

// The size limit keeps the audit cheap: it covers about 900 resources.
constexpr const char* kLockDumpScript =
    "for d in /sys/kernel/debug/o2dlm/*/; do [ ! -d \"$d\" ] || head -qc 200000 \"$d\"dlm_state \"$d\"locking_state; echo END; done 2>/dev/null";

bool master_lacks_lock(const DomainDump& master, const std::string& name, const DumpedLock& lock) {
  const auto found = master.resources.find(name);
  if (found == master.resources.end()) return master.resources.size() >= master.resource_count;
  return found->second.master != master.node || !found->second.has_lock(lock);
}

/// Returns the worst problem of a resource, or one without a kind.
LockProblem lock_resource_problem(const std::string& name, const std::map<int, DomainDump>& nodes) {
  constexpr int kExclusive = 5;
  constexpr unsigned kRecovering = 0x2 | 0x4000, kMigrating = 0x20;
  std::map<int, const DumpedResource*> users;
  for (const auto& [node, dump] : nodes) {
    if (dump.resources.count(name) > 1) return {};  // debugfs shortens some names
    const auto found = dump.resources.find(name);
    if (found == dump.resources.end()) continue;
    // An idle copy only waits to be purged, and may name a former master.
    if (const DumpedResource& copy = found->second;
        !copy.locks.empty() || copy.master == node || (copy.state & (kRecovering | kMigrating)) != 0)
      users[node] = &copy;
  }
  std::vector<DumpedLock> held;
  for (const auto& [node, resource] : users)
    for (const DumpedLock& lock : resource->locks)
      if (lock.node == node && lock.is_held()) held.push_back(lock);
  for (const DumpedLock& one : held)
    for (const DumpedLock& other : held)
      if (one.mode == kExclusive && one.node != other.node)
        return {"incompatible grants", fmt::format("node{} holds {} in mode EX, and node{} in mode {}",
                                                   one.node, name, other.node, lock_mode_name(other.mode))};
  for (const auto& [node, resource] : users) {
    const auto& [first_node, first] = *users.begin();
    if ((resource->state & kRecovering) != 0)
      return {"resource left in recovery", fmt::format("{} on node{}", name, node)};
    if ((resource->state & kMigrating) != 0)
      return {"resource left in migration", fmt::format("{} on node{}", name, node)};
    if (!nodes.contains(resource->master))
      return {"no living master",
              fmt::format("node{} has node{} as the master of {}", node, resource->master, name)};
    if (resource->master != first->master)
      return {"two masters", fmt::format("node{} has node{} as the master of {}, but node{} has node{}",
                                         first_node, first->master, name, node, resource->master)};
    for (const DumpedLock& lock : resource->locks) {
      if (resource->master == node && !nodes.contains(lock.node))
        return {"lock of a former member",
                fmt::format("node{} keeps a lock of node{} on {}", node, lock.node, name)};
      if (lock.node == node && lock.is_held() && master_lacks_lock(nodes.at(resource->master), name, lock))
        return {"lock unknown to its master",
                fmt::format("node{} holds {}, whose master is node{}", node, name, resource->master)};
    }
  }
  return {};
}

void compare_lock_domain(const std::map<int, DomainDump>& nodes, LockStateComparison& out) {
  std::set<int> members;
  for (const auto& entry : nodes) members.insert(entry.first);
  if (std::ranges::any_of(nodes, [&](const auto& entry) { return entry.second.members != members; })) return;
  std::set<std::string> names;
  for (const auto& [node, dump] : nodes) {
    for (const int dead : dump.recovering)
      out.problems.insert({kEndlessRecovery, fmt::format("node{} still recovers node{}", node, dead)});
    for (const auto& entry : dump.resources) names.insert(entry.first);
  }
  names.erase("$RECOVERY");  // this resource is never recovered
  for (const std::string& name : names)
    if (LockProblem problem = lock_resource_problem(name, nodes); !problem.kind.empty())
      out.problems.insert(std::move(problem));
  ++out.domains;
  out.resources += names.size();
}

}  // namespace

LockStateComparison compare_lock_dumps(const std::vector<std::string>& dumps, const NodeNumbers& numbers) {
  std::map<std::string, std::map<int, DomainDump>> domains;
  for (const std::string& text : dumps)
    for (const DomainDump& dump : parse_lock_dump(text, numbers)) domains[dump.name][dump.node] = dump;
  LockStateComparison out;
  for (const auto& entry : domains) compare_lock_domain(entry.second, out);
  return out;
}

LockStateComparison lasting_lock_problems(Cluster& cluster, WaitHub& hub, Deadline until) {
  constexpr int kMinComparisons = 12;
  LockStateComparison lasting;
  int comparisons = 0;
  const auto compare = [&] {
    std::vector<std::string> dumps(static_cast<size_t>(cluster.size()));
    on_each(cluster.running_nodes(), [&](Node& node) {
      dumps.at(static_cast<size_t>(node.number() - 1)) = node.run(kLockDumpScript, 60s).out;
    });
    LockStateComparison now = compare_lock_dumps(dumps, cluster.topology().numbers);
    // A recovery can end with a new problem, which only a fresh start sees.
    const auto is_recovery = [](const LockProblem& problem) { return problem.kind == kEndlessRecovery; };
    if (std::ranges::any_of(lasting.problems, is_recovery) && std::ranges::none_of(now.problems, is_recovery))
      comparisons = 0;
    if (comparisons++ > 0)
      std::erase_if(now.problems,
                    [&](const LockProblem& problem) { return !lasting.problems.contains(problem); });
    lasting = std::move(now);
    return PredicateResult{lasting.problems.empty() || (until.passed() && comparisons >= kMinComparisons),
                           lasting.problems.empty() ? "" : lasting.problems.begin()->text()};
  };
  hub.wait("the lock state of the nodes to agree", Deadline::at(until.when() + 1h), compare, 3s,
           WaitHub::Ask::polled);
  return lasting;
}

void audit_lock_state(AuditContext& context, AuditResult& result) {
  const LockStateComparison found =
      lasting_lock_problems(*context.cluster, *context.wait_hub, context.deadline_in(60s));
  std::set<std::string> kinds;
  for (const LockProblem& problem : found.problems)
    if (kinds.insert(problem.kind).second) result.findings.push_back(problem.text());
  result.looked_at = fmt::format("{} lock resources", found.resources);
  if (found.domains > 0) return;
  result.outcome = AuditResult::Outcome::skip;
  result.looked_at = "no lock domain has members that agree";
}

}  // namespace o2lab
