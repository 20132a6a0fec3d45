// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which one death meets many files, locks and directories, each in another state. The fuzzer draws
// the programs, and its model judges them (lab/docs/dev/fuzzer.md).
#include "base/case_skipped.h"
#include "bugs/kernel_bugs.h"
#include "fuzz/failover_generator.h"
#include "fuzz/known_bugs.h"
#include "fuzz/lab_target.h"
#include "fuzz/replay.h"
#include "judge/bug_effects.h"
#include "replay_work.h"

namespace o2lab {
namespace failover_matrix_cases {

/// The default selection must not depend on chance.
constexpr uint64_t kFixedSeed = 1;
/// One defect often shows in many directories.
constexpr size_t kMaxFindings = 5;

FuzzVolume plain_volume(Lab& lab) {
  return {.file_system = lab.spec().file_system, .nodes = lab.cluster().size(), .options = {"noatime"}};
}

/// The nodes merge their quotas every few seconds, which may empty a journal, so not every case has quotas.
FuzzVolume volume_with_quotas(Lab& lab) {
  FuzzVolume out = plain_volume(lab);
  if (out.is_ocfs2() && !avoid_known_bug(lab, "quota-counted-twice")) out.features = {"usrquota", "grpquota"};
  return out;
}

FailoverProgram draw_program(Lab& lab, const FuzzVolume& volume, const FailoverPlan& plan, uint64_t seed) {
  FuzzRandom random(seed);
  FailoverProgram out = draw_failover_program(random, volume, plan);
  for (const std::string& bug :
       remove_known_triggers(out.program, known_fuzz_bugs_of(possible_bugs_of(lab)), true))
    lab.record().note_known_bug(bug, bug_effect::kAvoided);
  return out;
}

/// Reports failures of the nodes as other cases do, so that a known race of the kernel leads to a retry.
void report_findings(Lab& lab, const std::vector<FuzzFinding>& findings) {
  const auto hang =
      std::ranges::find_if(findings, [](const FuzzFinding& one) { return one.symptom.ends_with("-hangs"); });
  size_t count = 0;
  for (const FuzzFinding& one : findings)
    if (!repeats_failure_of_lab(lab, one) && !one.symptom.ends_with("-hangs") && ++count <= kMaxFindings)
      lab.fail_with_data_corruption(one.text());
  if (hang != findings.end())
    fail(ErrorKind::timeout, "{} did not end within its limit: {}",
         hang->symptom.substr(0, hang->symptom.rfind('-')), hang->detail);
}

void run_failover(Lab& lab, const FuzzVolume& volume, const FailoverPlan& plan, uint64_t seed) {
  const FailoverProgram drawn = draw_program(lab, volume, plan, seed);
  if (!drawn.program.contains(Op::kill))
    throw CaseSkipped("a death triggers a known bug of the kernel; --known-bugs strict runs the case anyway");
  const fs::path& dir = lab.cluster().plan().log_dir;
  write_file(dir / "program.txt", text_of(drawn.program));
  lab.step(fmt::format("{} objects in {} combinations", drawn.objects, drawn.combinations));
  LabFuzzTarget target(lab);
  int64_t replayed_blocks = 0;
  if (volume.is_ocfs2())
    target.observe_deaths([&](int node) {
      replayed_blocks += count_blocks_in_ocfs2_journal(lab.cluster().disk(kFuzzDisk).path(),
                                                       lab.topology().numbers.number_of(node));
    });
  FuzzRunner runner(target);
  std::vector<FuzzFinding> findings = runner.run(drawn.program);
  write_file(dir / "calls.log", runner.last_trace());
  const int64_t waiters = runner.take_successes()[info_of(Op::count_waiters).name];
  lab.step("unmount and check the volume");
  std::ranges::copy(runner.finish_volume(true), std::back_inserter(findings));
  std::erase_if(findings,
                [&](const FuzzFinding& one) { return excuse_known_wrong_time(lab, drawn.program, one); });
  target.leave_clean_volume();
  lab.record().add_metric("failover_objects", drawn.objects);
  lab.record().add_metric("failover_combinations", drawn.combinations);
  lab.record().add_metric("failover_waiting_calls", static_cast<double>(waiters));
  if (!volume.is_ocfs2()) replayed_blocks = count_replayed_gfs2_blocks(lab);
  lab.record().add_metric("failover_replayed_blocks", static_cast<double>(replayed_blocks));
  report_findings(lab, findings);
  if (!findings.empty()) return;
  if (!volume.has("usrquota")) {
    EXPECT_GE(replayed_blocks, plan.directories) << "the victims had written their changes in place";
  }
  if (std::ssize(plan.victims) < volume.nodes) {
    EXPECT_GT(waiters, 0) << "no call has waited for the recovery";
  }
}

/// Returns a plan with hundreds of objects, in which the seed of the run chooses the victims.
FailoverPlan long_plan(Lab& lab, int deaths) {
  FuzzRandom random(lab.seed(), 1);
  const int nodes = lab.cluster().size();
  FailoverPlan out{.victims = {}, .victims_return = true, .files = 128, .directories = 26, .locks = 64};
  while (std::ssize(out.victims) < deaths) out.victims.insert(static_cast<int>(1 + random.below(nodes)));
  do out.first = static_cast<int>(1 + random.below(nodes));
  while (deaths < nodes && out.victims.contains(out.first));
  return out;
}

// Node 1 mounts first, and so is the master of the volume's own locks. It stays down, because its mount would
// complete a recovery that the survivors have left unfinished.
LAB_CASE(
    FailoverMatrix, EverySurvivorSeesOneDeath, AnyShape("reversed"), ForFuzzing(3),
    Guards(
        "after a death, both survivors see the same files, names and locks, whoever was their master or holder, and whether they had waited or cached")) {
  run_failover(lab, plain_volume(lab),
               {.victims = {1}, .first = 3, .files = 51, .directories = 10, .locks = 24}, kFixedSeed);
}

LAB_CASE(
    FailoverMatrix, FirstMountSeesThreeJournals, AnyShape("reversed"), ForFuzzing(3),
    Guards(
        "after a power cut of three nodes, the first node that mounts sees every kind of change that any of them had committed")) {
  run_failover(lab, volume_with_quotas(lab),
               {.victims = {1, 2, 3}, .first = 2, .files = 16, .directories = 4}, kFixedSeed);
}

LAB_CASE(
    FailoverMatrix, LastSurvivorRecoversTwoDeaths, AnyShape("reversed"), ForFuzzing(3), OnStack("o2cb"),
    Guards("the only survivor of three nodes recovers the files, locks, orphans and quotas of both others")) {
  run_failover(lab, volume_with_quotas(lab), {.victims = {2, 3}, .files = 16, .directories = 4, .locks = 8},
               kFixedSeed);
}

LAB_CASE(
    FailoverMatrix, HundredsOfObjectsSurviveOneDeath, AnyShape(), ForFuzzing(3), Nightly(),
    Guards(
        "hundreds of files, locks and directories in different states are right on every node after a death and the return of the dead node")) {
  run_failover(lab, plain_volume(lab), long_plan(lab, 1), lab.seed());
}

LAB_CASE(
    FailoverMatrix, HundredsOfObjectsSurviveOneDeathInUserMode, AnyShape(), ForFuzzing(3), UserMode(),
    Part("10"), Nightly(),
    Guards(
        "in user mode, hundreds of files, locks and directories in different states are right on every node after a death")) {
  run_failover(lab, plain_volume(lab), long_plan(lab, 1), lab.seed());
}

LAB_CASE(
    FailoverMatrix, ObjectsSurviveTwoDeathsAtOnce, AnyShape(), ForFuzzing(5), Nightly(),
    Guards(
        "files, locks and directories in different states are right on three survivors after two nodes have died at once")) {
  if (lab.spec().file_system == "gfs2" && avoid_known_bug(lab, "gfs2-journal-not-replayed"))
    throw CaseSkipped(
        "the kernel may have the bug gfs2-journal-not-replayed; --known-bugs strict runs the case anyway");
  FailoverPlan plan = long_plan(lab, 2);
  plan.victims_return = false;
  plan.files = 48, plan.locks = 24, plan.directories = 8;
  run_failover(lab, plain_volume(lab), plan, lab.seed());
}

LAB_CASE(
    FailoverMatrix, ObjectsSurviveAVictimThatReturnsAtOnce, AnyShape(), ForFuzzing(3), Nightly(),
    Guards(
        "files, locks and directories in different states are right on every node if a dead node mounts again before it is recovered")) {
  FailoverPlan plan = long_plan(lab, 1);
  plan.at_once = true;
  plan.files = 51, plan.locks = 24, plan.directories = 13;
  run_failover(lab, plain_volume(lab), plan, lab.seed());
}

}  // namespace failover_matrix_cases
}  // namespace o2lab
