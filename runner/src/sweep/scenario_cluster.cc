// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/scenario_cluster.h"

#include <algorithm>

#include "base/lab_clock.h"
#include "base/pass_time.h"
#include "base/strings.h"
#include "bugs/kernel_bugs.h"
#include "caseapi/recovery_master.h"
#include "caseapi/trigger_engine.h"
#include "judge/lock_audit.h"
#include "judge/rejoin_audit.h"

namespace o2lab {

namespace {

struct ScenarioEnded {};

constexpr const char* kLostSyncedWrite = "a synced write was lost";

/// One step may span two deaths. In user mode, the lab announces a death at once.
Duration step_limit_of(Lab& lab) {
  return 60s + (lab.has_o2cb() && !lab.has_disk_heartbeat() ? 0s : 2 * lab.stack().bounds().dead_latest);
}

}  // namespace

ScenarioCluster::ScenarioCluster(Lab& lab)
    : lab_(lab), step_limit_(step_limit_of(lab)), mounted_(numbers_of(lab.nodes())) {}

void ScenarioCluster::run(Lab& lab, const std::function<void(ScenarioCluster&)>& scenario) {
  try {
    ScenarioCluster cluster(lab);
    scenario(cluster);
    const bool changes_members = cluster.has_unmounted_;
    cluster.wait_for_recovery();
    cluster.check_lock_state();
    cluster.check_exclusion();
    cluster.check_log();
    // One node stays, for the audits of a mounted volume.
    const NodeSet members = cluster.members();
    if (!members.empty()) cluster.unmount({std::next(members.begin()), members.end()});
    // A death during a join or an exit may leave state behind that only the next join meets.
    if (changes_members) cluster.mount(lab.survivors().back()->number());
  } catch (const ScenarioEnded&) {
    return;
  }
}

NodeSet ScenarioCluster::members() {
  std::erase_if(mounted_, [&](int node) { return !lab_.triggers().is_alive(lab_.node(node)); });
  return mounted_;
}

void ScenarioCluster::end_with(const std::string& cause, const std::string& detail) {
  lab_.hub().check();  // a crash of a node is the better explanation
  lab_.record().fail(FailureClass::expectation, Finding{.text = cause + "\n" + detail,
                                                        .kind = FindingKind::check,
                                                        .of_data = cause == kLostSyncedWrite});
  throw ScenarioEnded();
}

void ScenarioCluster::end_with_hang(const std::string& detail) {
  lab_.record().tolerate_reports("hung task: ");
  const std::string hang = describe_hang(lab_.cluster());
  if (hang.empty()) fail(ErrorKind::timeout, "{}", detail);
  end_with(hang, detail);
}

void ScenarioCluster::on(const NodeSet& nodes, const std::string& step, const std::string& command) {
  lab_.step(step);
  std::mutex mutex;
  std::optional<CommandResult> failed;
  NodeSet hung;
  on_each(lab_.nodes(nodes), [&](Node& node) {
    try {
      const CommandResult result =
          node.run(fmt::format("set -e; me={}; {}", node.number(), command), step_limit_);
      const std::lock_guard lock(mutex);
      if (!result.ok() && lab_.triggers().is_alive(node)) failed = result;
    } catch (const Error& error) {
      if (!lab_.triggers().is_alive(node)) return;
      if (error.kind() != ErrorKind::timeout) throw;
      const std::lock_guard lock(mutex);
      hung.insert(node.number());
    }
  });
  lab_.hub().check();
  if (failed && contains(failed->err, kLostSyncedWrite))
    end_with(kLostSyncedWrite, fmt::format("{}: {}", failed->node, failed->status_text()));
  if (failed)
    end_with(failed->err.empty() ? "cannot " + step : first_line(failed->err),
             fmt::format("{}: {}", failed->node, failed->status_text()));
  if (!hung.empty())
    end_with_hang(
        fmt::format("node{} made no progress for {}", fmt::join(hung, ", node"), human(step_limit_)));
}

void ScenarioCluster::hold_locks(int master, const NodeSet& holders) {
  // A background process keeps the files open after the command has ended.
  const auto keep_open = [](const char* name) {
    return fmt::format("sleep 1d >&- 2>&- & echo $! >/run/{}", name);
  };
  std::string first_locks;
  for (const int holder : holders) {
    first_locks += fmt::format("exec {0}>/mnt/x{1}; flock {0}; flock -u {0}; ", holder + 3, holder);
    log_lines_.insert(fmt::format("0.{}", holder));
    waiters_[holder] = holder == *holders.rbegin() ? *holders.begin() : *holders.upper_bound(holder);
  }
  on({master}, "master the locks", ": >/mnt/log; " + first_locks + keep_open("master"));
  on(holders, "hold the locks",
     "read x </mnt/log || :; echo 0.$me >/mnt/x$me; sync /mnt/x$me; exec 9</mnt/x$me; flock 9; " +
         keep_open("holder"));
  std::string wanted;
  for (const auto& [holder, waiter] : waiters_)
    wanted += fmt::format("[ $me != {} ] || exec 9</mnt/x{}; ", waiter, holder);
  on(holders, "queue for the locks",
     wanted + R"((set +e; flock 9 & echo $! >/run/waiter; wait $!; echo $? >/run/granted) >/run/errors 2>&1 &
until sleep 0.2; read p </run/waiter && read _ name state _ </proc/$p/stat && [ $name = '(flock)' ] && [ $state != R ]; do [ ! -e /run/granted ]; done 2>&-)");
  on({master}, "close the files on their master",
     "read p </run/master; kill $p; while [ -e /proc/$p ]; do sleep 0.1; done");
}

void ScenarioCluster::mount(int node) {
  mounted_.insert(node);
  // A mount may fail while a member is dead but not yet recovered.
  on({node}, "mount",
     fmt::format("{0} 2>/dev/null || {{ sleep {1}; {0}; }}", lab_.stack().mount_script(0), step_limit_ / 3s));
}

void ScenarioCluster::unmount(const NodeSet& nodes) {
  on(nodes, "unmount", "umount -i /mnt");
  has_unmounted_ = true;
  for (const int node : nodes) mounted_.erase(node);
}

void ScenarioCluster::kill(int node) {
  lab_.step(fmt::format("kill node{}", node));
  // A cluster manager informs all nodes at once, whereas one node is always the first to miss a heartbeat.
  const NodeRole master = lab_.has_disk_heartbeat() ? NodeRole(1) : NodeRole::all();
  kill_with_recovery_master(lab_, lab_.node(node),
                            recovery_master_error(lab_, master).empty() ? master : NodeRole());
}

void ScenarioCluster::reboot_and_delay_recovery(int node, const std::function<void()>& steps) {
  TriggerEngine& triggers = lab_.triggers();
  const auto hold = [&](const FaultTrigger& trigger) {
    return triggers.arm({.trigger = trigger, .must_fire = false});
  };
  const TriggeredFault recovery = hold(before_message(lab_.has_o2cb() ? "LOCK_REQUEST" : "RCOM_NAMES"));
  lab_.step(fmt::format("reboot node{}", node));
  lab_.reset(lab_.node(node));
  if (lab_.has_o2cb() && !lab_.has_disk_heartbeat()) {
    on(members(), "announce the death",
       fmt::format("rm -f /sys/kernel/config/cluster/*/heartbeat/*/node{}", node));
    link_all_nodes(lab_.cluster(), lab_.o2cb(), 0);
  }
  const TriggeredFault join = hold(lab_.has_o2cb() ? before_message("QUERY_JOIN").reply().to(node)
                                                   : before_message("RCOM_STATUS").from(node));
  const std::jthread releaser([&](const std::stop_token& stop) {
    const BusyScope busy;
    // A longer hold would end in an idle timeout.
    triggers.wait_at_most(lab_.topology().idle_timeout / 2, [&] {
      return stop.stop_requested() || join.has_fired() || triggers.section_victim() != 0;
    });
    join.release();
    recovery.release();
  });
  steps();
}

void ScenarioCluster::section(const std::vector<std::string>& focus, const std::function<void()>& steps) {
  lab_.triggers().section_focus = focus;
  lab_.sweep_section(steps);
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
  const Deadline end = Deadline::in(step_limit_);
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
  constexpr const char* kFailTwice = "{ echo an exclusive flock was granted twice >&2; exit 1; }";
  constexpr const char* kCheckWaiter = "! read error </run/errors || { echo $error >&2; exit 1; }; ";
  std::string checks = fmt::format("[ ! -e /run/errors ] || {}", kCheckWaiter);
  std::string blocking_tries;
  NodeSet holders;
  for (const auto& [holder, waiter] : waiters_) {
    if (!members().contains(holder)) continue;
    holders.insert(holder);
    checks += fmt::format("[ $me != {} ] || [ ! -e /run/granted ] || {}; ", waiter, kFailTwice);
    if (!lab_.has_o2cb() && lab_.topology().file_system == "ocfs2" && members().contains(waiter) &&
        avoid_known_bug(lab_, "nonblocking-flock-waits-on-dlm"))
      blocking_tries += fmt::format(
          "[ $me = {0} ] || {{ exec 9</mnt/x{0}; echo >>/run/started; (set +e; flock -nE 75 9; echo $?) >>/run/tries 2>&1 & }}; ",
          holder);
    else
      checks += fmt::format("[ $me = {0} ] || {{ flock -nE 75 9 9</mnt/x{0} && {1}; [ $? = 75 ]; }}; ",
                            holder, kFailTwice);
  }
  // These tries block until the handover, unless a second master grants them. A blocked request
  // causes no event that could be awaited, so a wrong grant gets a fixed time to arrive.
  if (!blocking_tries.empty())
    checks += fmt::format(": >/run/tries >/run/started; {} sleep 3; ! grep -x 0 /run/tries || {}",
                          blocking_tries, kFailTwice);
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
