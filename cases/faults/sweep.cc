// SPDX-License-Identifier: GPL-2.0-or-later
// The scenarios of `o2lab sweep`, and tests of the triggers.
#include <gtest/gtest.h>

#include "base/case_skipped.h"
#include "bugs/kernel_bugs.h"
#include "caseapi/recovery_master.h"
#include "caseapi/series_parts.h"
#include "caseapi/task_parks.h"
#include "caseapi/triggers.h"
#include "caseapi/volume_commands.h"
#include "sweep/scenarios.h"
#include "sweep/sweep_points.h"

namespace o2lab {

namespace sweep_cases {

struct Scenario {
  const char* name;
  CaseBody body;
  int nodes, gfs2_nodes;
  const char* guards;
};
constexpr Scenario kScenarios[] = {
    {"Recovery", recovery_scenario, 4, 5, "the survivors recover the locks that a dead node has mastered"},
    {"Unmount", unmount_scenario, 4, 3, "a node that unmounts hands over the locks that it masters"},
    {"Lock", lock_scenario, 3, 0, "a lock resource gets a master, is converted and is purged"},
    {"Mount", mount_scenario, 3, 3, "a node mounts while others hold and wait for locks"},
    {"Replay", replay_scenario, 3, 5, "a survivor replays the journal of a dead node and deletes its orphan"},
    {"Rejoin", rejoin_scenario, 3, 3, "a node that has rebooted mounts while the others still recover it"},
    {"Names", names_scenario, 3, 3, "a rename over a file that other nodes have open or cached is atomic"},
};

constexpr Scenario kBusyScenarios[] = {
    {"BusyUnmount", busy_unmount_scenario, 3, 3, "work on shared locks goes on while their master unmounts"},
    {"BusyMount", busy_mount_scenario, 3, 3, "work on shared locks goes on while a node mounts"},
    {"BusyPurge", busy_purge_scenario, 3, 3, "work on shared locks goes on while unused locks are purged"},
    {"BusySignal", busy_signal_scenario, 3, 3,
     "a lock stays usable after a signal has interrupted its waiter"},
    {"BusyStatus", busy_status_scenario, 3, 3,
     "the status files can be read while nodes work and one unmounts"},
    {"BusyRestart", busy_restart_scenario, 3, 3,
     "work on shared locks goes on while a node restarts its stack"},
    {"BusyDeath", busy_death_scenario, 3, 3, "work on shared locks goes on after their master has died"},
    {"BusyShutdown", busy_shutdown_scenario, 4, 4,
     "a node can unmount while another is dead and not yet recovered"},
    {"BusyFailedMount", busy_failed_mount_scenario, 4, 0,
     "a mount that fails after its join leaves nothing behind, even if another node dies"},
};

/// Corosync needs five nodes to keep its quorum after two deaths.
constexpr Scenario kManagedScenarios[] = {
    {"Mount", mount_scenario, 3, 0, "if a node dies during a mount, only that node is fenced"},
    {"Unmount", unmount_scenario, 3, 0, "if a node dies during an unmount, only that node is fenced"},
    {"Recovery", recovery_scenario, 5, 0, "if a node dies during a recovery, only the dead nodes are fenced"},
};

void in_user_mode(CaseSpec& spec) {
  UserMode()(spec);
  FromPart(series_part::kFirstUserModePart)(spec);
}

void add(const Scenario& scenario, const char* suffix, const std::vector<CaseOption>& options) {
  CaseSpec spec;
  spec.suite = kScenarioSuite;
  spec.name = std::string(scenario.name) + suffix;
  spec.file = __FILE__;
  spec.line = __LINE__;
  spec.guards = scenario.guards;
  spec.selection = Selection::nightly;
  register_case(spec, scenario.body, options);
}

// Of two equal points, the sweep prefers that of the earlier scenario. User mode is the cheapest.
[[maybe_unused]] const bool are_registered = [] {
  for (const Scenario& one : kScenarios)
    add(one, "User", {Nodes(one.nodes), OnTopology("kernel-defaults"), in_user_mode});
  for (const Scenario& one : kScenarios) add(one, "", {Nodes(one.nodes), OnTopology("kernel-defaults")});
  for (const Scenario& one : kScenarios)
    if (one.gfs2_nodes > 0) add(one, "Gfs2", {Nodes(one.gfs2_nodes), OnStack("dlm"), OnFileSystem("gfs2")});
  for (const Scenario& one : kBusyScenarios)
    add(one, "User", {Nodes(one.nodes), OnTopology("kernel-defaults"), in_user_mode});
  for (const Scenario& one : kBusyScenarios) add(one, "", {Nodes(one.nodes), OnTopology("kernel-defaults")});
  for (const Scenario& one : kBusyScenarios) {
    add(one, "Dlm", {Nodes(one.nodes), OnStack("dlm"), OnFileSystem("ocfs2")});
    if (one.gfs2_nodes > 0) add(one, "Gfs2", {Nodes(one.gfs2_nodes), OnStack("dlm"), OnFileSystem("gfs2")});
  }
  for (const auto& [suffix, stack] : {std::pair{"Watch", "watch"}, std::pair{"Pacemaker", "pacemaker"}})
    for (const Scenario& one : kManagedScenarios)
      add(one, suffix, {Nodes(one.nodes), OnStack(stack), FromPart(series_part::kFirstUserModePart)});
  return true;
}();

/// Unpatched kernels have no user mode. The choice of the recovery master needs a long dead time.
void with_disk_heartbeat(CaseSpec& spec) {
  OnStack("o2cb")(spec);
  OnTopology("kernel-defaults")(spec);
  FromPart(series_part::kGeneralFixesPart)(spec);
}

/// Skips the case on a kernel that may have one of `bugs`. These bugs end in hangs, during which a node can
/// spin for minutes.
void run_point(Lab& lab, CaseBody scenario, const FaultTrigger& trigger,
               const std::vector<std::string>& bugs) {
  for (const std::string& bug : bugs)
    if (avoid_known_bug(lab, bug, "the whole point"))
      throw CaseSkipped("the kernel may have the bug " + bug + "; --known-bugs strict runs the case anyway");
  const NodeRole master =
      recovery_master_error(lab, NodeRole::receiver()).empty() ? NodeRole::receiver() : NodeRole::all();
  lab.kill_at(trigger.recovered_by(master).in_section(), NodeRole::sender());
  scenario(lab);
}

LAB_CASE(
    SweepPoint, RecoveryMasterDiesBetweenTwoFinalizeMessages, Nodes(4), with_disk_heartbeat,
    Guards(
        "a lock keeps one master and one holder if the recovery master dies after it has informed only one peer")) {
  run_point(lab, recovery_scenario, before_message("FINALIZE_RECO").with("stage=1").nth(2),
            {"master-dies-in-finalize", "recovery-lock-owner-dies"});
}

LAB_CASE(SweepPoint, MigrationTargetDiesDuringAnUnmount, Nodes(4), with_disk_heartbeat,
         Guards("a node that unmounts can recover the peer to which it was migrating a lock")) {
  run_point(lab, unmount_scenario, before_message("MIG_LOCKRES").reply().with("class=flock"),
            {"leaving-node-leads-recovery", "migration-target-dies"});
}

LAB_CASE(
    Trigger, HoldsAMessageAndKillsBeforeACommit, Nodes(2),
    Guards(
        "a held message arrives only when it is released, and a write at which its node dies never reaches the disk")) {
  Node &survivor = lab.node(1), &victim = lab.node(2);
  survivor.sh("echo a >/mnt/file");
  const TriggeredFault held = lab.hold_at(before_message(lab.has_o2cb() ? "CREATE_LOCK" : "REQUEST").from(2));
  const auto reader = victim.start("cat /mnt/file");
  EXPECT_EQ(held.wait(30s), 2);
  lab.let_pass("the message is held", 2s);
  EXPECT_TRUE(reader->running());
  held.release();
  reader->wait(Deadline::in(30s)).check();

  victim.sh(remount_command("commit=3600") + " && mkdir /mnt/dir && sync");
  const TriggeredFault death = lab.kill_at(before_write("commit").from(2).nth(2), NodeRole::writer());
  const auto writer =
      victim.start("read go; cd /mnt/dir; for name in first second; do : >$name; sync $name; done");
  writer->write("\n");
  EXPECT_EQ(death.wait(30s), 2);
  EXPECT_EQ(survivor.sh("ls /mnt/dir", lab.topology().dead_latest() + 60s), "first\n");
}

LAB_CASE(Trigger, ResetsAConnectionAtAMessage, Nodes(2), OnStack("dlm"), Nightly(),
         Guards("fs/dlm sends a request again that a reset of its connection has lost")) {
  const auto connections = [&] { return lab.node(1).sh("grep ':5248 .* 01 ' /proc/net/tcp | cut -c6-33"); };
  lab.node(1).sh("echo a >/mnt/file");
  const std::string before = connections();
  const TriggeredFault reset = reset_at(lab, before_message("REQUEST").from(2));
  EXPECT_EQ(lab.node(2).sh("cat /mnt/file", 60s), "a\n");
  EXPECT_EQ(reset.wait(0s), 2);
  EXPECT_NE(connections(), before);
}

LAB_CASE(
    Trigger, ParksATaskAtEachKindOfPlace, Nodes(2), Nightly(), NeedsModules("o2sleep"),
    Guards("a task that is parked at a recorded place waits until it is released, and then ends normally")) {
  constexpr const char* kWork = "printf work >/proc/self/comm; echo a >/mnt/new; rm /mnt/new";
  Node& node = lab.node(1);
  node.sh(fmt::format("({})", kWork));
  const std::string function = lab.topology().file_system == "gfs2" ? "gfs2_create_inode" : "ocfs2_mknod";
  start_recording_places({&node}, {function});
  node.sh(fmt::format("({})", kWork));
  const std::vector<PlaceVisits> recorded = finish_recording_places(node);
  using Moment = KernelPlace::Moment;
  for (const Moment moment : {Moment::after_unlock, Moment::before_call, Moment::on_return}) {
    const auto visits = std::ranges::find_if(recorded, [&](const PlaceVisits& one) {
      return one.task == "work" &&
             (moment == Moment::after_unlock ? one.place.moment == moment
                                             : one.place.moment == Moment::before_call &&
                                                   one.place.callee.find("_acl") != std::string::npos);
    });
    ASSERT_NE(visits, recorded.end()) << "the recording lacks a kind of place";
    KernelPlace place = visits->place;
    place.moment = moment;
    const TriggeredFault park = park_at(lab, at_place(1, place.text()).with("task=work"));
    const auto work = node.start(kWork);
    EXPECT_EQ(park.wait(30s), 1);
    lab.let_pass("the task is parked at " + place.text(), 3s);
    EXPECT_TRUE(work->running());
    park.release();
    work->wait(Deadline::in(30s)).check();
  }
}

LAB_CASE(Trigger, RecordsACallAtWhichNoTaskCanWait, Nodes(2), OnStack("o2cb"), Nightly(),
         NeedsModules("o2sleep"), Guards("a call under a spinlock is recorded, but gets no park")) {
  const std::string caller = "dlm_get_lock_resource", callee = "__dlm_lookup_lockres_full";
  Node& node = lab.node(1);
  start_recording_places({&node}, {caller});
  node.sh("echo a >/mnt/new");
  std::vector<PlaceVisits> recorded = finish_recording_places(node);
  std::erase_if(recorded, [&](const PlaceVisits& one) { return one.place.callee != callee; });
  EXPECT_TRUE(reached_functions(recorded, {callee}).contains(callee));
  EXPECT_TRUE(derive_park_points(recorded, {.functions = {caller}}).empty());
}

LAB_CASE(Trigger, ParkedHeartbeatMayFenceItsNode, Nodes(2), OnStack("o2cb"), Nightly(),
         NeedsModules("o2sleep"),
         Guards("a node whose heartbeat thread is parked fences itself, which the case need not declare")) {
  Node& node = lab.node(2);
  start_recording_places({&node}, {});
  lab.let_pass("record some heartbeats", 5s);
  const std::vector<PlaceVisits> recorded = finish_recording_places(node);
  const auto visits = std::ranges::find(recorded, "o2hb", &PlaceVisits::task);
  ASSERT_NE(visits, recorded.end()) << "the heartbeat thread has reached no unlock";
  park_at(lab, at_place(2, visits->place.text()).with("task=o2hb")).wait(30s);
  lab.wait_until("the fence", lab.topology().write_timeout_latest() + 15s, [&] {
    return PredicateResult{!node.running(), "node2 still runs"};
  });
  lab.node(1).sh("echo a >/mnt/file", lab.topology().dead_latest() + 60s);
  EXPECT_EQ(lab.oracle().permitted_deaths(), std::vector{2});
}

}  // namespace sweep_cases

}  // namespace o2lab
