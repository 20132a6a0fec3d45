// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/scenario_cluster.h"

#include <algorithm>

#include "base/text/strings.h"
#include "base/time/lab_clock.h"
#include "caseapi/recovery_master.h"
#include "caseapi/trigger_engine.h"
#include "judge/audits/rejoin_audit.h"
#include "stack/managed_stack.h"

namespace o2lab {

namespace {

/// With disk heartbeat, this outlasts a failover, but not the time after which quorum decides.
Duration longest_stall_of(Lab& lab) {
  return lab.has_disk_heartbeat() ? lab.topology().dead_time() + 28s : 55s;
}

/// One step may span two deaths. In user mode, the lab announces a death at once.
Duration step_limit_of(Lab& lab) {
  return 60s + (lab.topology().stack == o2cb_user_stack().name ? 0s : 2 * lab.stack().bounds().dead_latest);
}

}  // namespace

ScenarioCluster::ScenarioCluster(Lab& lab)
    : lab_(lab), undisturbed_step_limit_(step_limit_of(lab)), mounted_(numbers_of(lab.nodes())), jobs_(lab) {}

Duration ScenarioCluster::step_limit() const {
  return undisturbed_step_limit_ + (lab_.triggers().section_stalls().empty() ? 0s : longest_stall_of(lab_));
}

void ScenarioCluster::begin_step(const std::string& step) {
  lab_.step(step);
  if (rivals_) rivals_->extend_stall();
}

void ScenarioCluster::run(Lab& lab, const Steps& scenario) {
  try {
    if (lab.triggers().has_had_section() && !prepare_repetition(lab)) {
      if (lab.record().failed()) return;
      fail(ErrorKind::input, "a scenario cannot run again after a death");
    }
    ScenarioCluster cluster(lab);
    scenario(cluster);
    cluster.check_survivors();
    cluster.check_manager();
    cluster.leave_volume_to_lab();
  } catch (const ScenarioEnded&) {
    return;
  }
}

bool ScenarioCluster::prepare_repetition(Lab& lab) {
  if (!lab.triggers().section_traits.can_repeat || lab.survivors().size() < lab.nodes().size()) return false;
  lab.triggers().forget_section();
  try {
    ScenarioCluster cluster(lab);
    cluster.on(cluster.members(), "mount again",
               fmt::format(": >/run/errors; [ ! -e /run/granted ] || rm /run/granted /run/waiter; "
                           "grep -q ' /mnt ' /proc/mounts || {{ {}; }}",
                           cluster.mount_command()));
    // A new file that got the number of a deleted one would also inherit the masters of its locks.
    cluster.on({lab.cluster().size()}, "move the files aside",
               "cd /mnt; n=1; while [ -e .run$n ]; do n=$((n + 1)); done; mkdir .run$n; mv [!l]* log .run$n");
  } catch (const ScenarioEnded&) {
    return false;
  }
  return lab.survivors().size() == lab.nodes().size();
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
  begin_step(step);
  const Duration limit = step_limit();
  std::mutex mutex;
  std::optional<CommandResult> failed;
  NodeSet hung;
  on_each(lab_.nodes(nodes), [&](Node& node) {
    try {
      const CommandResult result = node.run(fmt::format("set -e; me={}; {}", node.number(), command), limit);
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
    end_with_hang(fmt::format("node{} made no progress for {}", fmt::join(hung, ", node"), human(limit)));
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

std::string ScenarioCluster::mount_command() {
  // A mount may fail while a member is stalled or cut off, or is dead but not yet recovered. Outside the
  // section, check_manager() has waited for the removal of every dead member.
  const bool may_fail = rivals_ || (lab_.survivors().size() < lab_.nodes().size() &&
                                    !has_membership_agent(lab_.topology().stack));
  if (!may_fail) return lab_.stack().mount_script(0);
  return fmt::format("{0} 2>/dev/null || {{ sleep {1}; {0}; }}", lab_.stack().mount_script(0),
                     undisturbed_step_limit_ / 3s);
}

void ScenarioCluster::mount(int node) {
  mounted_.insert(node);
  on({node}, "mount", mount_command());
}

void ScenarioCluster::unmount(const NodeSet& nodes) {
  // With -f, the stop action of the resource agent does the unmount, as at a shutdown.
  on(nodes, "unmount", has_pacemaker(lab_.spec().ready) ? "umount -f /mnt" : "umount -i /mnt");
  has_unmounted_ = true;
  for (const int node : nodes) mounted_.erase(node);
}

void ScenarioCluster::kill(int node) {
  begin_step(fmt::format("kill node{}", node));
  if (rivals_ && !is_user_mode()) rivals_->extend_stall(lab_.stack().bounds().dead_latest + 10s);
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
  has_rebooted_ = true;
  lab_.reset(lab_.node(node));
  if (is_user_mode()) {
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
  SectionTraits& traits = lab_.triggers().section_traits;
  traits.focus = focus;
  traits.longest_stall = longest_stall_of(lab_);
  lab_.sweep_section([&] {
    // A busy scenario has work of its own.
    rivals_.emplace(lab_, jobs_, !is_busy_);
    const Undo end_rivals([&] { rivals_.reset(); });
    steps();
    rivals_->finish();
  });
  if (!jobs_.pending().empty() || jobs_.first_failure()) wait_for_jobs();
  traits.can_repeat = std::ranges::all_of(lab_.nodes(), [](const Node* node) { return node->running(); }) &&
                      !has_rebooted_ && !has_pacemaker(lab_.spec().ready);
}

void ScenarioCluster::busy_section(int event_node, const std::vector<std::string>& focus,
                                   const std::function<void()>& steps) {
  is_busy_ = true;
  lab_.triggers().section_traits.event_node = event_node;
  section(focus, [&] {
    steps();
    wait_for_jobs();
  });
}

}  // namespace o2lab
