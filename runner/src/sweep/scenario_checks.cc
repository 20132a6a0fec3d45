// SPDX-License-Identifier: GPL-2.0-or-later
// The checks with which ScenarioCluster ends every scenario.
#include <algorithm>

#include "base/time/pass_time.h"
#include "bugs/kernel_bugs.h"
#include "caseapi/trigger_engine.h"
#include "judge/locks/lock_audit.h"
#include "sweep/scenario_cluster.h"

namespace o2lab {

void ScenarioCluster::check_survivors() {
  const bool changes_members = has_unmounted_;
  wait_for_recovery();
  // A later mount would clear the failures that Pacemaker has recorded for its node.
  check_manager();
  check_lock_state();
  check_exclusion();
  check_log();
  // Busy scenarios have thousands of points, so they leave the unmounts to the audits.
  if (is_busy_) return;
  // One node stays, for the audits of a mounted volume.
  const NodeSet mounted = members();
  if (!mounted.empty()) unmount({std::next(mounted.begin()), mounted.end()});
  // A death during a join or an exit may leave state behind that only the next join meets.
  if (changes_members) mount(lab_.survivors().back()->number());
}

void ScenarioCluster::wait_for_recovery() {
  on(members(), "write on every node",
     fmt::format("echo >>/mnt/log; echo {}.$me >>/mnt/x$me; sync /mnt/x$me", ++log_rounds_));
  for (const int node : members()) log_lines_.insert(fmt::format("{}.{}", log_rounds_, node));
  const auto has_only_living_members = [&](int node) {
    try {
      return lab_.stack().members(lab_.node(node), 0) == members();
    } catch (const Error&) {
      if (lab_.triggers().is_alive(lab_.node(node))) throw;
      return false;
    }
  };
  std::string dead;
  for (const Node* node : lab_.nodes())
    if (!lab_.triggers().is_alive(*node)) dead += std::to_string(node->number());
  // A dead node that was not in the lock domain blocks nobody, but its death must be noticed before the
  // checks.
  if (lab_.has_disk_heartbeat() && !dead.empty())
    on(members(), "notice the deaths",
       fmt::format(
           "while read live </sys/kernel/debug/o2hb/livenodes; do case $live in *[{}]*) sleep 6 ;; *) break; esac; done",
           dead));
  lab_.step("wait for the recovery");
  const Deadline end = Deadline::in(step_limit());
  while (!std::ranges::all_of(members(), has_only_living_members)) {
    if (end.passed()) end_with("wrong members in the lock domain", "expected: " + text_of(members()));
    sleep_interruptibly_until(lab_.hub(), "the recovery",
                              Clock::now() + (lab_.has_disk_heartbeat() ? 6s : 1s));
  }
}

void ScenarioCluster::check_lock_state() {
  if (!lab_.has_o2cb()) return;
  lab_.step("compare the lock state");
  const LockStateComparison found = lasting_lock_problems(lab_.cluster(), lab_.hub(), Deadline::in(30s));
  if (found.domains == 0) end_with("wrong members in the lock domain", "expected: " + text_of(members()));
  if (found.problems.empty()) return;
  const LockProblem& first = *found.problems.begin();
  if (first.kind == kEndlessRecovery) end_with_hang(first.detail);
  end_with(first.kind, first.detail);
}

void ScenarioCluster::check_exclusion() {
  constexpr const char* kCheckWaiter = "! read error </run/errors || { echo $error >&2; exit 1; }; ";
  std::string checks = fmt::format("[ ! -e /run/errors ] || {}", kCheckWaiter);
  std::string blocking_tries;
  NodeSet holders;
  for (const auto& [holder, waiter] : waiters_) {
    if (!members().contains(holder)) continue;
    holders.insert(holder);
    checks += fmt::format("[ $me != {} ] || [ ! -e /run/granted ] || {}; ", waiter, kFailForTwoHolders);
    if (!lab_.has_o2cb() && lab_.topology().file_system == "ocfs2" && members().contains(waiter) &&
        avoid_known_bug(lab_, "nonblocking-flock-waits-on-dlm"))
      blocking_tries += fmt::format(
          "[ $me = {0} ] || {{ exec 9</mnt/x{0}; echo >>/run/started; (set +e; flock -nE 75 9; echo $?) >>/run/tries 2>&1 & }}; ",
          holder);
    else
      checks += fmt::format("[ $me = {0} ] || {{ flock -nE 75 9 9</mnt/x{0} && {1}; [ $? = 75 ]; }}; ",
                            holder, kFailForTwoHolders);
  }
  // These tries block until the handover, unless a second master grants them. A blocked request
  // causes no event that could be awaited, so a wrong grant gets a fixed time to arrive.
  if (!blocking_tries.empty())
    checks += fmt::format(": >/run/tries >/run/started; {} sleep 3; ! grep -x 0 /run/tries || {}",
                          blocking_tries, kFailForTwoHolders);
  on(members(), "try the locks of other nodes", checks);
  on(holders, "hand the locks over",
     fmt::format("read p </run/holder; kill $p; until [ -s /run/granted ]; do sleep 1; done; {}",
                 kCheckWaiter));
  if (!blocking_tries.empty())
    on(members(), "end the tries",
       "until [ $(wc -l </run/tries) -ge $(wc -l </run/started) ]; do sleep 1; done; "
       "! grep -vx -e 0 -e 75 /run/tries >&2");
  on(members(), "take every lock", "for f in /mnt/x?; do flock 9 9<$f; done");
}

void ScenarioCluster::check_log() {
  on(members(), "read the log",
     fmt::format(R"(all=; for f in /mnt/x?; do while read line; do all="$all $line"; done <$f; done
for line in {}; do case $all in *$line*) ;; *) echo {} >&2; exit 1; esac; done)",
                 fmt::join(log_lines_, " "), kLostSyncedWrite));
}

}  // namespace o2lab
