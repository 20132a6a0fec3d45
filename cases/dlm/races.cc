// SPDX-License-Identifier: GPL-2.0-or-later
// Looks for races inside the lock managers: the nodes run the workload races.c under the fault unlock-sleep.
#include <random>

#include "base/files/paths.h"
#include "caseapi/lab.h"
#include "caseapi/unlock_sleeps.h"
#include "reproducer/reproducer_program.h"
#include "stack/file_systems.h"
#include "workload/contention_totals.h"

namespace o2lab {
namespace races_cases {

/// Longer than twice the kernel's hung task timeout, so that the kernel reports a hang first.
constexpr Duration kHangLimit = 300s;

struct Mix {
  const char* subject;
  std::map<std::string, int> processes;  ///< on each node, by role
  Duration time;                         ///< until a node unmounts
};

/// Unlike RemoteProcess::wait(), this ends at a kernel report.
std::string wait_for_output(Lab& lab, const std::string& what, RemoteProcess& process) {
  lab.wait_until(what, kHangLimit, [&] { return PredicateResult{!process.running(), "it still runs"}; });
  return process.wait(Deadline::in(kHangLimit)).check().out;
}

void install_workload(Lab& lab) {
  const std::string program = read_file(
      prepare_reproducer_program(repository_root() / "cases/dlm/races.c", {}).files.begin()->second);
  on_each(lab.nodes(), [&](Node& node) {
    const auto copy = node.start("cat >/run/races && chmod +x /run/races");
    copy->write(program);
    copy->close_stdin();
    wait_for_output(lab, "the copy of the workload", *copy);
  });
  lab.node(1).sh(
      "set -e; cd /mnt; mkdir names idle; for i in $(seq 0 31); do : >idle/$i; done; head -c 4 /dev/zero >counter; head -c 8192 /dev/zero >page");
}

/// Runs the mix on all nodes. Then `leaver` unmounts and mounts, which moves the masters of the locks that
/// the others are using. Returns the output of all processes.
std::string contend(Lab& lab, const Mix& mix, Node& leaver, uint32_t seed) {
  std::string roles;
  for (const auto& [role, count] : mix.processes)
    for (int i = 0; i < count; ++i) roles += " " + role;
  std::map<int, std::unique_ptr<RemoteProcess>> workloads;
  std::vector<Undo> sleeps;
  for (Node* node : lab.nodes()) {
    sleeps.push_back(sleep_after_unlocks(lab, *node).may_miss());
    workloads[node->number()] = node->start(fmt::format("cd /mnt && exec /run/races {} {} {}{}",
                                                        node->number(), lab.nodes().size(), seed, roles));
  }
  lab.let_pass(fmt::format("contend for {}", mix.subject), mix.time);

  lab.step("a node unmounts and mounts");
  workloads.at(leaver.number())->close_stdin();
  wait_for_output(lab, "the workload to end", *workloads.at(leaver.number()));
  wait_for_output(lab, "the unmount", *leaver.start("umount -i /mnt"));
  wait_for_output(lab, "the mount", *lab.stack().begin_mount(leaver));

  lab.step("end the workload");
  for (const auto& [node, workload] : workloads) workload->close_stdin();
  std::string output;
  for (const auto& [node, workload] : workloads)
    output += wait_for_output(lab, "the workload to end", *workload);
  return output;
}

void check_increments(Lab& lab, const ContentionTotals& totals) {
  lab.step("count the increments");
  for (Node* node : lab.nodes())
    for (const char* file : {"counter", "page"})
      if (const std::string error =
              totals.mismatch_error(file, node->sh(fmt::format("od -An -v -td4 /mnt/{}", file)));
          !error.empty())
        lab.fail_with_data_corruption(fmt::format("{}: {}", node->name(), error));
}

/// Two nodes that drop a deleted file at the same time may each see the open lock of the other. OCFS2 leaves
/// such a file to its periodic orphan scan. A node omits a scan if another has run one since its last turn.
void wait_for_orphan_scan(Lab& lab) {
  constexpr Duration kScanPeriod = 305s;
  std::vector<std::unique_ptr<RemoteProcess>> watchers;
  for (Node* node : lab.nodes())
    watchers.push_back(
        node->start("scans() { grep -o 'OrphanScan => Local: [0-9]*' /sys/kernel/debug/ocfs2/*/fs_state; }; "
                    "before=$(scans) || exit; while [ \"$(scans)\" = \"$before\" ]; do sleep 10; done"));
  lab.wait_until("an orphan scan", 2 * kScanPeriod + 20s, [&] {
    return PredicateResult{!std::ranges::all_of(watchers, &RemoteProcess::running), "no node has run one"};
  });
  for (const auto& watcher : watchers)
    if (!watcher->running()) wait_for_output(lab, "the watcher of the scans", *watcher);
}

LAB_CASE(
    Races, ContendersSurviveSleepsAfterUnlocks, Nightly(), TakesLong(), NeedsModules("o2sleep"),
    Guards(
        "with random sleeps after unlocks, nodes that contend for locks and unmount in turn lose no update, and none hangs or crashes")) {
  const int domains = lab.has_o2cb() ? 1 : 0;
  const std::vector<Mix> mixes{{"data", {{"counter", 2}, {"page", 2}}, 40s},
                               {"names", {{"names", 3}, {"lookup", 1}, {"domain", domains}}, 70s},
                               {"unused locks", {{"purge", 32}}, 150s}};
  install_workload(lab);
  std::mt19937 random(static_cast<uint32_t>(lab.seed()));
  size_t turn = random();
  ContentionTotals totals;
  for (const Mix& mix : mixes) {
    totals.add(contend(lab, mix, *lab.nodes()[turn++ % lab.nodes().size()], static_cast<uint32_t>(random())));
    check_increments(lab, totals);
    if (lab.record().failed()) return;
  }
  lab.record().add_metric("contending_steps", static_cast<double>(totals.steps()));
  for (Node* node : lab.nodes())
    EXPECT_TRUE(has_slept_in_lock_manager(lab, *node)) << node->name() << " never slept in its lock manager";
  if (file_system_of(lab.topology()).has("ocfs2")) wait_for_orphan_scan(lab);
}

}  // namespace races_cases
}  // namespace o2lab
