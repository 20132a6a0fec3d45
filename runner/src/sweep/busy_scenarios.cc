// SPDX-License-Identifier: GPL-2.0-or-later
// The scenarios in which work on shared locks meets one event of a cluster's life. Undisturbed, the event
// runs between two rounds of work. A hold or a park makes its step overlap with all later ones.
#include "bugs/kernel_bugs.h"
#include "caseapi/recovery_master.h"
#include "judge/audits/rejoin_audit.h"
#include "stack/o2cb_script.h"
#include "sweep/scenarios.h"
#include "sweep/shared_work.h"

namespace o2lab {

namespace {

constexpr int kEventNode = 3;
constexpr NodeJobs::Order kInTurn = NodeJobs::Order::in_turn;

struct BusyScenario {
  using Steps = ScenarioCluster::Steps;
  Steps prepare = [](ScenarioCluster&) {};
  Steps event;
  Steps after_work = [](ScenarioCluster&) {};  ///< still within the section
  int master = kEventNode;
  int event_node = kEventNode;
  std::vector<std::string> focus = {"*"};
  enum class Work {
    contended,
    only_node2,   ///< nobody waits for node 2 or revokes its locks, so the event can end while its requests
                  ///< are late
    after_event,  ///< the first messages of each kind are then those of the event
  } work = Work::contended;
};

using Work = BusyScenario::Work;

void run_busy_scenario(Lab& lab, const BusyScenario& scenario) {
  ScenarioCluster::run(lab, [&](ScenarioCluster& cluster) {
    ScenarioWork work(lab, cluster, scenario.master);
    scenario.prepare(cluster);
    cluster.busy_section(scenario.event_node, scenario.focus, [&] {
      if (scenario.work == Work::contended) work.start_waiter();
      if (scenario.work != Work::after_event) work.start_before_event();
      scenario.event(cluster);
      work.start_after_event(scenario.work != Work::only_node2);
      scenario.after_work(cluster);
    });
    work.check();
  });
}

std::string stop_stack_command(Lab& lab, const ScenarioCluster& cluster) {
  // dlm_controld ignores the signal until it has left the last lockspace. pidof overlooks a process that
  // is exiting, although it still has the files that keep a successor from starting.
  if (!lab.has_o2cb())
    return "for d in dlm_controld corosync; do while grep -qsx $d /proc/[0-9]*/comm; do "
           "kill $(pidof $d) 2>&- || :; sleep 1; done; done";
  return (cluster.is_user_mode() ? o2cb_script::remove_region(lab.topology(), lab.o2cb().uuid(), kEventNode)
                                 : "") +
         o2cb_script::remove_cluster(lab.topology());
}

/// The waiter of one lock is interrupted soon after the release, and that of the other before it.
void interrupt_waiters(ScenarioCluster& cluster, const std::string& kind, const std::string& options) {
  for (const std::string& name : {kind + "1", kind + "2"}) {
    cluster.start_waiter(
        2, "waiter",
        fmt::format("o2work lock /mnt/work/{0} --timeout-ms 3000 {1} >/run/{0} || [ $? = 1 ]", name,
                    options));
    if (name.ends_with('2')) {
      cluster.let_pass("let the signal interrupt the waiter", 3s);
      if (cluster.members().contains(1))
        cluster.on({2}, "check that the waiter has no lock",
                   fmt::format("! grep -qs ^locked /run/{} || {}", name, kFailForTwoHolders));
    }
    cluster.start(1, "release", release_lock_command(name));
  }
  cluster.start(
      2, "relock",
      fmt::format("for i in 1 2; do o2work lock /mnt/work/{0}$i {1}; : >/run/{0}$i; done", kind, options));
}

/// dlm_controld knows a request only by its process and range, so a second one meets any remains of the
/// first. Only dlm_controld 4.3 and later can cancel a request.
void repeat_interrupted_posix_lock(ScenarioCluster& cluster) {
  const size_t waiter =
      cluster.start_waiter(2, "waiter", "o2work lock /mnt/work/again --posix --timeout-ms 500 --retry");
  cluster.let_pass("let the signal interrupt the waiter", 2s);
  cluster.check_still_waits(waiter, 2, 1);
  cluster.start(1, "release", release_lock_command("again"));
}

}  // namespace

void busy_mount_scenario(Lab& lab) {
  run_busy_scenario(lab, {.prepare = [](ScenarioCluster& cluster) { cluster.unmount({kEventNode}); },
                          .event =
                              [](ScenarioCluster& cluster) {
                                cluster.start_mount(kEventNode);
                                cluster.start(kEventNode, "read", "read x </mnt/work/shared", kInTurn);
                              },
                          .master = 1});
}

void busy_unmount_scenario(Lab& lab) {
  // BusyStatus and BusyRestart unmount beside contended work.
  run_busy_scenario(lab, {.event = [](ScenarioCluster& cluster) { cluster.start_unmount(kEventNode); },
                          .work = Work::only_node2});
}

void busy_death_scenario(Lab& lab) {
  run_busy_scenario(
      lab, {.prepare =
                [](ScenarioCluster& cluster) {
                  cluster.on(
                      {kEventNode}, "leave a dirty journal and an orphan",
                      "exec 9>/mnt/orphan; printf %9000s >&9; rm /mnt/orphan; sync; sleep 1d >&- 2>&- &");
                },
            .event =
                [](ScenarioCluster& cluster) {
                  cluster.cut_power(kEventNode);
                  cluster.announce_death(kEventNode);
                }});
}

void busy_shutdown_scenario(Lab& lab) {
  constexpr int kLeaver = 4;
  // The leaver then gets the victim's locks before a replay can begin, and each run has the same messages.
  const bool leads_recovery =
      lab.has_disk_heartbeat() && recovery_master_error(lab, NodeRole(kLeaver)).empty();
  if (leads_recovery) prepare_recovery_master(lab, NodeRole(kLeaver));
  const bool dirties_bitmap =
      lab.topology().file_system == "gfs2" || !avoid_known_bug(lab, "umount-before-replay");
  run_busy_scenario(
      lab, {.prepare =
                [&](ScenarioCluster& cluster) {
                  // The leaver must return its reservation to the bitmap that the victim has changed.
                  cluster.on({kLeaver}, "reserve space", "printf %9000s >/mnt/small; sync /mnt/small");
                  cluster.on({kEventNode}, "allocate space", "fallocate -l 20M /mnt/big; sync /mnt/big");
                },
            .event =
                [&](ScenarioCluster& cluster) {
                  // Each lock that the victim has given up during the work has made it flush its journal. A
                  // smaller file would fit into its reservation.
                  if (dirties_bitmap)
                    cluster.start(kEventNode, "allocate", "fallocate -l 64M /mnt/huge; sync /mnt/huge",
                                  kInTurn);
                  cluster.cut_power(kEventNode);
                  cluster.start_unmount(kLeaver, true);
                  if (leads_recovery) announce_death(lab, lab.triggers(), kEventNode, NodeRole(kLeaver));
                  cluster.announce_death(kEventNode);
                },
            .event_node = kLeaver,
            .focus = {"*RECO*", "*recovery*", "*EXIT*", "MIG*", "RCOM*", "FIN*"}});
}

void busy_failed_mount_scenario(Lab& lab) {
  constexpr int kJoiner = 4;
  // The first write of a mount claims a slot, so the node has joined the lock domain when the mount fails.
  const DiskFault errors =
      lab.has_disk_heartbeat() ? disk_eio().writes().but_heartbeat() : disk_eio().writes();
  std::optional<Undo> write_errors;
  const std::string failing_mount =
      fmt::format("! {{ {}; }} 2>/dev/null || {{ echo a mount succeeded without a write >&2; exit 1; }}",
                  lab.stack().mount_script(0));
  run_busy_scenario(lab, {.prepare =
                              [&](ScenarioCluster& cluster) {
                                cluster.unmount({kJoiner});
                                // The fault of a point may stop the joiner before its first write.
                                write_errors.emplace(lab.fault_disk(lab.node(kJoiner), errors).may_miss());
                              },
                          .event =
                              [&](ScenarioCluster& cluster) {
                                cluster.start(kJoiner, "mount", failing_mount);
                                cluster.cut_power(kEventNode);
                                cluster.announce_death(kEventNode);
                              },
                          .event_node = kJoiner,
                          .focus = {"*JOIN*", "*EXIT*", "MIG*", "FIN*"},
                          .work = Work::after_event});
}

void busy_purge_scenario(Lab& lab) {
  run_busy_scenario(lab, {.event =
                              [](ScenarioCluster& cluster) {
                                for (const int node : {2, kEventNode})
                                  cluster.start(node, "drop", "sync; echo 2 >/proc/sys/vm/drop_caches");
                                cluster.let_pass("let the unused locks be purged",
                                                 SectionRivals::kQuietTime - 1s);
                              },
                          .focus = {"DEREF*", "*MASTER*", "CREATE_LOCK*", "REMOVE", "LOOKUP*", "REQUEST*"}});
}

void busy_signal_scenario(Lab& lab) {
  // On o2cb, POSIX locks are local.
  std::map<std::string, std::string> options_by_kind{{"flock", ""}};
  if (!lab.has_o2cb()) options_by_kind["posix"] = "--posix";
  run_busy_scenario(lab,
                    {.prepare =
                         [&](ScenarioCluster& cluster) {
                           for (const auto& [kind, options] : options_by_kind) {
                             cluster.on({kEventNode}, "master the locks",
                                        fmt::format("for i in 1 2; do flock 9 9>/mnt/work/{}$i; done", kind));
                             cluster.on({1}, "hold the locks",
                                        hold_lock_command(kind + "1", options) + "; " +
                                            hold_lock_command(kind + "2", options));
                           }
                           if (!lab.has_o2cb())
                             cluster.on({1}, "hold the lock", hold_lock_command("again", "--posix"));
                         },
                     .event =
                         [&](ScenarioCluster& cluster) {
                           for (const auto& [kind, options] : options_by_kind)
                             interrupt_waiters(cluster, kind, options);
                           if (!lab.has_o2cb()) repeat_interrupted_posix_lock(cluster);
                         },
                     .focus = {"CONVERT*flock*", "UNLOCK*flock*", "PROXY_AST*flock*", "REQUEST*", "CONVERT",
                               "CONVERT-reply", "GRANT", "CANCEL*"},
                     .work = Work::after_event});
}

void busy_status_scenario(Lab& lab) {
  const std::string read_status = read_status_command(lab);
  run_busy_scenario(lab, {.event =
                              [&](ScenarioCluster& cluster) {
                                for (const int node : {1, kEventNode})
                                  cluster.start(node, "status", read_status);
                                cluster.start_unmount(kEventNode);
                              },
                          .focus = {"MIG*", "RCOM_LO*"}});
}

void busy_restart_scenario(Lab& lab) {
  // A cluster manager removes the links of a node only after its unmount.
  const auto start_stack = [&](ScenarioCluster& cluster) {
    cluster.wait_for_jobs(kEventNode);
    if (!lab.node(kEventNode).running()) return;
    cluster.announce_death(kEventNode);
    if (cluster.is_user_mode()) cluster.wait_for_jobs();
    cluster.let_pass("let the timers of the stopped stack expire",
                     lab.has_o2cb() ? lab.topology().idle_timeout + 5s : 5s);
    cluster.end_own_work();
    lab.step("start the stack");
    lab.stack().configure({&lab.node(kEventNode)});
    if (lab.has_o2cb()) link_all_nodes(lab.cluster(), lab.o2cb(), 0);
    cluster.start_mount(kEventNode);
    cluster.start(2, "read", "read x </mnt/log");
  };
  run_busy_scenario(lab, {.event =
                              [&](ScenarioCluster& cluster) {
                                cluster.start_unmount(kEventNode);
                                cluster.start(kEventNode, "stop", stop_stack_command(lab, cluster), kInTurn);
                              },
                          .after_work = start_stack,
                          .focus = {"FIN*", "QUERY_JOIN*", "EXIT_DOMAIN*"}});
}

}  // namespace o2lab
