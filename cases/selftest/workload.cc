// SPDX-License-Identifier: GPL-2.0-or-later
// Cases with a mixed, recorded workload on all nodes. Every acknowledged operation must be visible exactly
// once on every node, whatever happens to one of the nodes.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "power_case.h"
#include "workload/operation_log.h"

namespace o2lab {
namespace workload_cases {

/// A case waits for this many further operations of each node in turn, while all nodes keep working.
constexpr size_t kOperations = 30;

/// Lets every survivor run more operations, and then checks the recorded operations against what the
/// survivors read.
void continue_workload_and_check_history(Lab& lab, History& history, size_t operations = kOperations) {
  for (const Node* node : lab.survivors())
    history.wait_for(node->number(), operations, lab.stack().bounds().dead_latest + 90s);
  history.stop();
  lab.step("check the history");
  lab.check_history(history, lab.survivors());
}

std::unique_ptr<History> start_workload(Lab& lab, const HistoryPlan& plan = {},
                                        size_t operations = kOperations) {
  auto history = lab.history({1, 2, 3}, plan);
  for (const int node : {1, 2, 3}) history->wait_for(node, operations, 120s);
  return history;
}

void kill_node_under_load(Lab& lab, const HistoryPlan& plan, size_t operations = kOperations) {
  const auto history = start_workload(lab, plan, operations);
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  wait_dropped(lab, 1, 3, before, lab.stack().bounds().dead_latest + 30s);
  continue_workload_and_check_history(lab, *history, operations);
  EXPECT_EQ(lab.survivors().size(), 2u);
}

LAB_CASE(
    Workload, QuietRunIsConsistent, Nightly(),
    Guards(
        "three nodes that append, overwrite, rename and increment a counter under one lock keep all data consistent")) {
  const auto history = start_workload(lab);
  continue_workload_and_check_history(lab, *history);
}

LAB_CASE(
    Workload, KillOfOneOfThree, AnyShape("reversed"),
    Guards(
        "a node that dies under load loses no acknowledged write, and its locks go to one survivor at a time")) {
  // Only on o2cb is this case in the selection lab-test, which has a budget of CPU time.
  kill_node_under_load(lab, {}, lab.has_o2cb() ? 10 : kOperations);
}

LAB_CASE(Workload, KillOfOneOfThreeUnderLongerLoad, OnStack("o2cb"), Nightly(),
         Guards("a node that dies amid hundreds of operations of three nodes loses no acknowledged write")) {
  kill_node_under_load(lab, {});
}

LAB_CASE(
    Workload, KillOfOneOfThreeUnderFcntlLocks, OnStack("dlm"), Nightly(),
    Guards(
        "nodes that increment a counter under an fcntl lock lose no increment, even if one of them dies")) {
  kill_node_under_load(lab, {.fcntl = true});
}

LAB_CASE(
    Workload, KillOfOneOfThreeInUserMode, Nightly(), UserMode(), Part("10"),
    Guards(
        "in user mode, a node that dies under load is recovered once it is unlinked, and no acknowledged write is lost")) {
  const auto history = start_workload(lab);
  lab.kill(lab.node(3));
  remove_links_of(lab, 3);
  continue_workload_and_check_history(lab, *history);
}

LAB_CASE(
    Workload, PowerFailureOfAll, OnStack("o2cb"),
    Guards(
        "when the power fails for all nodes and the disk loses a random part of its cache, no acknowledged write of any kind is lost, whichever node restarts first")) {
  remount_with_write_barriers(lab);
  const auto history = start_workload(lab);
  const UnsyncedWork unsynced(lab);
  lab.step("the power fails");
  lab.cut_power(0.5);
  history->stop();
  power_on(lab, {&lab.node(3)});
  lab.check_history(*history, lab.survivors());
  power_on(lab, lab.nodes({1, 2}));
  lab.check_history(*history, lab.survivors());
}

LAB_CASE(
    Workload, NetworkSplit, Nightly(),
    Guards(
        "a node under load that loses its peers is fenced, and no acknowledged write of either side is lost")) {
  const auto history = start_workload(lab);
  auto fence = expect_isolated_node_fenced(lab, lab.node(3));
  const Undo cut = lab.cut({3}, {1, 2});
  fence.wait();
  continue_workload_and_check_history(lab, *history);
}

LAB_CASE(
    Workload, NetworkSplitInUserMode, Nightly(), UserMode(), Part("10"),
    Guards("in user mode, a split that is resolved by powering off one node loses no acknowledged write")) {
  const auto history = start_workload(lab);
  const Undo cut = lab.cut({3}, {1, 2});
  lab.let_pass("the network is split", lab.topology().quorum_decision_latest());
  lab.kill(lab.node(3));
  remove_links_of(lab, 3);
  continue_workload_and_check_history(lab, *history);
}

LAB_CASE(Workload, DiskHangAndFence, OnStack("o2cb"), Nightly(),
         Guards("a node under load whose disk hangs fences itself, and no acknowledged write is lost")) {
  const auto history = start_workload(lab);
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  // Lock requests of other nodes flush the journal of node 3. Waiting for a new record ensures that the
  // journal is dirty.
  writer->wait_for(1, 60s);
  auto fence = lab.expect_fence(lab.node(3), Cause::disk_timeout, disk_timeout_window(lab));
  const Undo hung = lab.hang_disk(lab.node(3));
  fence.wait();
  continue_workload_and_check_history(lab, *history);
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(Workload, DiskHangAndFenceInUserMode, Nightly(), UserMode(), Part("10"),
         Guards("in user mode, a node whose disk hangs is powered off, and no acknowledged write is lost")) {
  const auto history = start_workload(lab);
  const Undo hung = lab.hang_disk(lab.node(3));
  lab.let_pass("the disk of node 3 hangs", lab.topology().write_timeout_latest());
  lab.kill(lab.node(3));
  remove_links_of(lab, 3);
  continue_workload_and_check_history(lab, *history);
}

}  // namespace workload_cases
}  // namespace o2lab
