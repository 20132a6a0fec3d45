// SPDX-License-Identifier: GPL-2.0-or-later
// The scenarios of `o2lab sweep`, and tests of the triggers.
#include <gtest/gtest.h>

#include "base/case_skipped.h"
#include "bugs/kernel_bugs.h"
#include "caseapi/recovery_master.h"
#include "caseapi/series_parts.h"
#include "caseapi/triggers.h"
#include "caseapi/volume_commands.h"
#include "sweep/scenarios.h"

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

}  // namespace sweep_cases

}  // namespace o2lab
