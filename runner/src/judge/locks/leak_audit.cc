// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/locks/leak_audit.h"

#include <algorithm>
#include <mutex>

#include "base/error.h"
#include "base/time/pass_time.h"
#include "kernel/kernel_abilities.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

/// o2dlm purges after 8 to 12 s, first on the other nodes and then on the master. fs/dlm takes 10 to 15 s.
constexpr Duration kLockTimersExpire = 25s;
/// An object has leaked if it is unused for this long, and in this many dumps, which a stalled host may
/// delay.
constexpr Duration kLeakAge = 60s;
constexpr int kLeakDumps = 6;

/// Prints the sections of a LockObjectDump. A slab cache has an exact count only if it is poisoned. Without
/// CONFIG_DLM_DEBUG, fs/dlm lists no objects that its counts could be compared with.
constexpr const char* kLockObjectsScript = R"sh(cd /sys/kernel/debug || exit
show() { echo "== $1"; shift; "$@" 2>/dev/null | head -c $limit; echo; }
names_of_ocfs2() { cut -f2 "$1"; }
count_of_ocfs2() { dd if="$1" bs=700 | wc -l; }
for d in o2dlm/*/; do
  [ -d "$d" ] || continue
  name=${d#o2dlm/} name=${name%/}
  show "o2dlm $name" cat "$d"dlm_state "$d"locking_state
  show "mle $name" cat "$d"mle_state
done
for f in dlm/*_all; do
  [ -f "$f" ] || continue
  name=${f#dlm/} name=${name%_all}
  show "recovery $name" cat "/sys/kernel/dlm/$name/recover_status"
  show "dlm $name" grep -v ^lvb "$f"
  show "waiters $name" cat "dlm/${name}_waiters"
  [ $reads_toss = false ] || show "toss $name" cat "dlm/${name}_toss"
done
for d in ocfs2/*/; do
  [ -f "$d"locking_state ] || continue
  name=${d#ocfs2/} name=${name%/} filter=0
  [ ! -f "$d"locking_filter ] || read -r filter <"$d"locking_filter
  [ "$filter" = 0 ] || continue
  show "ocfs2 $name" names_of_ocfs2 "$d"locking_state
  show "ocfs2-count $name" count_of_ocfs2 "$d"locking_state
done
for f in gfs2/*/glocks; do
  [ -f "$f" ] || continue
  name=${f#*:}
  show "gfs2 ${name%/glocks}" grep ^G: "$f"
done
for cache in $caches; do
  case $cache in dlm_*) [ -d dlm ] || continue; esac
  { read -r poison </sys/kernel/slab/$cache/poison && read -r count </sys/kernel/slab/$cache/objects; } 2>/dev/null &&
    [ "$poison" = 1 ] && printf '== slab %s\n%s\n' $cache "$count"
done
:)sh";

std::string lock_objects_script(const KernelBuild& kernel) {
  // Before Linux 6.11, fs/dlm keeps spare rsbs and the last callbacks of a lock. A reader of the toss list
  // may also hold the last reference to an rsb, and then tosses it twice.
  const bool has_plain_dlm_lifetimes = is_since(kernel, "6.11");
  std::string caches = "o2dlm_lockres o2dlm_lock o2dlm_mle dlm_lkb";
  if (has_plain_dlm_lifetimes) caches += " dlm_rsb dlm_cb";
  if (abilities_of(kernel).has_kasan) caches.clear();  // its quarantine delays every free
  return fmt::format("limit={} reads_toss={} caches='{}'\n{}", LockObjectDump::kMaxSectionBytes,
                     has_plain_dlm_lifetimes, caches, kLockObjectsScript);
}

/// Keeps the script out of the message of a timeout.
std::string run_leak_step(Node& node, const char* action, const std::string& script) try {
  return node.sh(script, 120s);
} catch (const Error& error) {
  if (error.kind() != ErrorKind::timeout) throw;
  fail(ErrorKind::timeout, "{} cannot {}: it made no progress for 120 s", node.name(), action);
}

UnusedLockObjects query_unused_objects(Cluster& cluster) {
  LockObjectDumps dumps;
  std::mutex mutex;
  on_each(cluster.running_nodes(), [&](Node& node) {
    LockObjectDump dump(run_leak_step(node, "list its locks", lock_objects_script(node.kernel())));
    const std::lock_guard lock(mutex);
    dumps.emplace(node.number(), std::move(dump));
  });
  if (std::ranges::any_of(dumps, [](const auto& entry) { return entry.second.is_cut_off(); }))
    return {.inconclusive_reason = "too many locks are in use"};
  return stack_of(cluster.topology()).o2cb ? find_unused_o2dlm_objects(dumps, cluster.topology().numbers)
                                           : find_unused_dlm_objects(dumps);
}

}  // namespace

void LeakTracker::add(const UnusedLockObjects& dump, TimePoint now) {
  std::map<std::string, Suspect> next;
  for (const auto& [key, problem] : dump.by_key) {
    const auto known = suspects_.find(key);
    Suspect one = known == suspects_.end() ? Suspect{problem, now} : known->second;
    one.problem = problem;
    one.has_leaked = ++one.dumps >= kLeakDumps && now - one.since >= kLeakAge;
    next[key] = std::move(one);
  }
  suspects_ = std::move(next);
  is_conclusive_ = dump.inconclusive_reason.empty();
}

bool LeakTracker::has_verdict() const {
  return is_conclusive_ &&
         std::ranges::all_of(suspects_, [](const auto& entry) { return entry.second.has_leaked; });
}

std::vector<LockProblem> LeakTracker::leaks() const {
  std::map<std::string, std::vector<LockProblem>> by_kind;
  for (const auto& [key, one] : suspects_)
    if (one.has_leaked) by_kind[one.problem.kind].push_back(one.problem);
  std::vector<LockProblem> out;
  for (const auto& [kind, problems] : by_kind) {
    out.push_back(problems.front());
    // The sweep merges findings by their first line, which must not depend on the number of objects.
    if (problems.size() > 1) out.back().detail += fmt::format("\nand {} more", problems.size() - 1);
  }
  return out;
}

LockLeakSearch search_lock_leaks(Cluster& cluster, WaitHub& hub) {
  sleep_interruptibly_until(hub, "the timers of the lock manager to expire",
                            Clock::now() + kLockTimersExpire);
  // A program that the case has left running can produce new suspects for ever.
  const Deadline end = Deadline::in(2 * kLeakAge);
  LeakTracker tracker;
  UnusedLockObjects last;
  const auto check = [&] {
    last = query_unused_objects(cluster);
    tracker.add(last, Clock::now());
    return PredicateResult{tracker.has_verdict() || end.passed(), last.by_key.empty()
                                                                      ? last.inconclusive_reason
                                                                      : last.by_key.begin()->second.text()};
  };
  hub.wait("the lock manager to free its unused objects", Deadline::at(end.when() + 1h), check,
           kLeakAge / (kLeakDumps - 1), WaitHub::Ask::polled);
  LockLeakSearch out{tracker.leaks(), last.resources, last.inconclusive_reason};
  if (out.skip_reason.empty() && out.leaks.empty() && !tracker.has_verdict())
    out.skip_reason = fmt::format("{} objects were still in doubt", last.by_key.size());
  out.is_undecided = !out.skip_reason.empty();
  if (out.skip_reason.empty() && out.leaks.empty() && last.lockspaces == 0)
    out.skip_reason = "no node lists a lock domain or lockspace";
  return out;
}

void audit_lock_objects(AuditContext& context, AuditResult& result) {
  const auto skip = [&](const std::string& reason) {
    result.outcome = AuditResult::Outcome::skip;
    result.looked_at = reason;
  };
  // A stuck recovery keeps its objects, and may block the eviction of inodes.
  if (context.record.failed()) return skip("the nodes have failed an audit");
  on_each(context.cluster->running_nodes(), [](Node& node) {
    run_leak_step(node, "drop its caches", "sync; echo 3 >/proc/sys/vm/drop_caches");
  });
  const LockLeakSearch found = search_lock_leaks(*context.cluster, *context.wait_hub);
  if (found.is_undecided) result.missing_evidence = found.skip_reason;
  if (!found.skip_reason.empty()) return skip(found.skip_reason);
  for (const LockProblem& leak : found.leaks) result.findings.push_back(leak.text());
  result.looked_at = fmt::format("{} lock resources", found.resources);
}

}  // namespace o2lab
