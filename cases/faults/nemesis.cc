// SPDX-License-Identifier: GPL-2.0-or-later
// Random faults from a seed: only the nodes that are hit are lost, and no acknowledged write.
#include <gtest/gtest.h>

#include <map>

#include "caseapi/lab.h"
#include "power_case.h"
#include "stack/o2cb_script.h"
#include "workload/operation_log.h"

namespace o2lab {
namespace nemesis_cases {

/// Tolerable faults may shift the time of a fence by this much.
constexpr Duration kToleranceSlack = 2s;

Window wider(Window window) {
  return between(window.not_before - kToleranceSlack, window.within + kToleranceSlack);
}

void crash(Lab& lab, Node& victim) {
  lab.expect_report(ReportKind::panic, "sysrq triggered crash");
  auto fence = lab.expect_fence(victim, Cause::panic, within(20s));
  lab.crash(victim);
  fence.wait();
}

Undo cut_off(Lab& lab, const Node& victim) {
  NodeSet others = numbers_of(lab.survivors());
  others.erase(victim.number());
  return lab.cut({victim.number()}, others);
}

std::vector<Undo> hang_disks(Lab& lab, Node& victim) {
  std::vector<Undo> out;
  for (int volume = 0; volume < lab.spec().volumes; ++volume)
    out.push_back(lab.fault_disk(victim, disk_hang().of_volume(volume)));
  return out;
}

/// Applies the fatal fault and returns once the victim is dead.
void apply_fatal(Lab& lab, FatalFault blow, Node& victim) {
  switch (blow) {
    case FatalFault::power_cut:
      lab.kill(victim);
      return;
    case FatalFault::crash:
      crash(lab, victim);
      return;
    case FatalFault::disk_hang: {
      if (!lab.has_disk_heartbeat()) {
        // No node watches its disk, so the lab ends it as an operator would.
        const std::vector<Undo> hung = hang_disks(lab, victim);
        lab.let_pass("the disks hang", 5s);
        lab.kill(victim);
        return;
      }
      lab.wait_heartbeat_write(victim);
      // The last heartbeat write to another volume may be up to one beat older.
      const Duration older = lab.spec().volumes > 1 ? Topology::heartbeat_period : 0s;
      auto fence = lab.expect_fence(victim, Cause::disk_timeout, wider(disk_timeout_window(lab, older)));
      const std::vector<Undo> hung = hang_disks(lab, victim);
      fence.wait();
      return;
    }
    case FatalFault::isolation: {
      auto fence = expect_end_of_cut_off(lab, victim, kToleranceSlack);
      const Undo cut = cut_off(lab, victim);
      fence.wait();
      return;
    }
  }
}

/// Drops the delayed writes of a dead node, which would otherwise land after the replay, as that begins at
/// once in user mode.
void lose_late_writes(Lab& lab, const Node& dead) {
  for (int volume = 0; volume < lab.spec().volumes && !dead.running(); ++volume)
    if (DiskPath& path = lab.cluster().path(dead.number(), volume); path.alive()) path.lose_writes();
}

/// In user mode a node does not fence itself: the cluster manager, here the lab, powers it off and then
/// removes its links.
void apply_fatal_in_user_mode(Lab& lab, FatalFault blow, Node& victim) {
  if (blow == FatalFault::crash) {
    crash(lab, victim);
  } else {
    std::vector<Undo> fault;
    if (blow == FatalFault::disk_hang) fault = hang_disks(lab, victim);
    if (blow == FatalFault::isolation) fault.push_back(cut_off(lab, victim));
    if (!fault.empty())
      lab.let_pass("connections time out before the manager acts", lab.topology().idle_timeout + 2s);
    lab.kill(victim);
  }
  lose_late_writes(lab, victim);
  remove_links_of(lab, victim.number());
}

/// Below every timeout of a three-node lab, the shortest of which is 8 s.
LinkPolicy bad_link(const std::vector<ScheduleRound::Trouble>& troubles, int node) {
  LinkPolicy policy;
  for (const auto& [what, where] : troubles) {
    if (where != node) continue;
    if (what == TolerableFault::late_frames) {
      policy.delay = 150ms;
      policy.jitter = 100ms;
    }
    if (what == TolerableFault::lost_frames) policy.loss = policy.duplicate = policy.reorder = 0.05;
  }
  return policy;
}

/// Applies all tolerable faults until the guards are destroyed.
std::vector<Undo> apply_tolerable(Lab& lab, const std::vector<ScheduleRound::Trouble>& troubles) {
  std::vector<Undo> out;
  for (Node* node : lab.nodes()) {
    NodeSet others = numbers_of(lab.nodes());
    others.erase(node->number());
    if (const LinkPolicy policy = bad_link(troubles, node->number()); policy != LinkPolicy{})
      out.push_back(lab.degrade({node->number()}, others, policy));
  }
  for (const auto& [what, where] : troubles) {
    Node& node = lab.node(where);
    if (what == TolerableFault::slow_disk) out.push_back(lab.fault_disk(node, disk_delay(150ms, 100ms)));
    if (what == TolerableFault::clock_step) out.push_back(lab.step_clock(node, 1h));
    if (what != TolerableFault::short_pause) continue;
    const Undo paused = lab.pause(node);
    lab.let_pass("the node is paused", 1s);
  }
  return out;
}

/// A writer on every node, with a new file after each restart.
class Writers {
 public:
  explicit Writers(Lab& lab) : lab_(lab) {
    for (Node* node : lab.nodes()) begin(*node);
  }
  void begin(Node& node) {
    all_.push_back(lab_.append(node, fmt::format("/mnt/{}-{}", node.name(), node.incarnation())));
    running_[node.number()] = all_.back().get();
    all_.back()->wait_for(1, 60s);
  }
  void lost(const Node& node) { running_.erase(node.number()); }
  void all_go_on(Duration limit) {
    for (const auto& [node, writer] : running_) writer->wait_for(3, limit);
  }
  void check() {
    for (const auto& [node, writer] : running_) writer->stop();
    for (size_t i = 0; i < all_.size(); ++i)
      lab_.check_appended(*lab_.survivors().at(i % lab_.survivors().size()), *all_[i]);
  }

 private:
  Lab& lab_;
  std::vector<std::unique_ptr<Appender>> all_;
  std::map<int, Appender*> running_;
};

/// A recorded mix of work on every node for one round: appends, overwrites (buffered, O_DIRECT, mapped),
/// renames and a counter under one lock.
class Work {
 public:
  Work(Lab& lab, size_t round)
      : lab_(lab),
        history_(lab.history(numbers_of(lab.nodes()),
                             {.directory = fmt::format(
                                  "{}/history-{}", o2cb_script::mount_point(lab.spec().volumes - 1), round),
                              .threads = 1,
                              .pause = lab.usual_pause()})) {}
  void check() {
    for (const Node* node : lab_.survivors())
      history_->wait_for(node->number(), 5, recovery_latest(lab_) + 60s);
    history_->stop();
    lab_.check_history(*history_, lab_.survivors());
  }

 private:
  Lab& lab_;
  std::unique_ptr<History> history_;
};

/// Waits until the domain of every volume is exactly the running nodes.
void wait_domains(Lab& lab, Duration limit) {
  const Deadline deadline = Deadline::in(limit);
  const std::vector<Node*> left = lab.survivors();
  for (int volume = 0; volume < lab.spec().volumes; ++volume)
    lab.stack().wait_members(left, numbers_of(left), deadline, volume);
}

void come_back(Lab& lab, Node& node) {
  const std::vector<Node*> others = lab.survivors();
  lab.restart(node);
  if (lab.spec().heartbeat_mode == HeartbeatMode::user) {
    const std::string uuid = lab.o2cb().uuid();
    on_each(others, [&](Node& other) {
      EXPECT_EQ(lab.region(other, uuid).link(node.number()),
                fmt::format("ok, {0} {1} up, global {1} up", uuid, node.number()));
    });
    lab.o2cb().start_heartbeat(node);
  }
  for (int volume = 0; volume < lab.spec().volumes; ++volume) lab.stack().mount(node, volume);
  wait_domains(lab, 60s);
}

void one_round(Lab& lab, const ScheduleRound& round, size_t number, Writers& writers) {
  Work work(lab, number);
  {
    const std::vector<Undo> tolerable = apply_tolerable(lab, round.troubles);
    lab.let_pass("tolerable faults", round.lead);
    if (round.blow) {
      Node& victim = lab.node(round.victim);
      lab.step(fmt::format("{} of {}", name_of(*round.blow), victim.name()));
      if (lab.spec().heartbeat_mode == HeartbeatMode::user)
        apply_fatal_in_user_mode(lab, *round.blow, victim);
      else
        apply_fatal(lab, *round.blow, victim);
      writers.lost(victim);
    }
    lab.step("the others keep working");
    writers.all_go_on(recovery_latest(lab) + 30s);
  }
  wait_domains(lab, recovery_latest(lab) + 30s);
  lab.step("check the history of this round on all nodes");
  work.check();
  if (!round.blow) return;
  lab.step(fmt::format("restart node{}", round.victim));
  come_back(lab, lab.node(round.victim));
  writers.begin(lab.node(round.victim));
}

/// `power_fails`: at last for all nodes and the disks.
void follow(Lab& lab, int rounds, bool power_fails = false) {
  const Schedule schedule = lab.make_schedule(rounds);
  Writers writers(lab);
  writers.all_go_on(60s);
  for (size_t i = 0; i < schedule.rounds.size(); ++i) {
    lab.step(fmt::format("round {} of {}: {}", i + 1, schedule.rounds.size(), describe(schedule.rounds[i])));
    if (power_fails) flush_on_sync(lab);
    one_round(lab, schedule.rounds[i], i + 1, writers);
  }
  if (power_fails) {
    flush_on_sync(lab);
    writers.all_go_on(60s);
    lab.step("the power fails for all");
    for (const Node* node : lab.nodes()) writers.lost(*node);
    lab.cut_power(0.5);
    power_on(lab, lab.nodes());
  }
  lab.step("check every acknowledged write");
  writers.check();
}

LAB_CASE(
    Nemesis, RandomFaultsCostOnlyTheirVictims, TakesLong(),
    Guards(
        "random faults take down only the nodes that must fail, each for the right cause, and no acknowledged write is lost")) {
  follow(lab, 3);
}

LAB_CASE(
    Nemesis, RandomFaultsOnFiveNodes, Nodes(5), Nightly(),
    Guards(
        "six rounds of random faults on five nodes take down only the nodes that must fail, and lose no acknowledged write")) {
  // Use --repeat for more rounds: each repetition has another seed.
  follow(lab, 6);
}

LAB_CASE(
    Nemesis, RandomFaultsAndThenAPowerFailure, OnStack("o2cb"), Nightly(),
    Guards(
        "no acknowledged write is lost when, after random faults, the power fails for all nodes and the disk")) {
  follow(lab, 2, true);
}

LAB_CASE(
    Nemesis, RandomFaultsOnTwoVolumes, Volumes(2), Nightly(),
    Guards(
        "with two volumes under load, random faults take down only the nodes that must fail, and lose no acknowledged write")) {
  follow(lab, 3);
}

LAB_CASE(
    Nemesis, RandomFaultsInUserMode, UserMode(), Part("10"), Nightly(),
    Guards(
        "in user mode, nodes hit by random faults are fenced, unlinked and recovered, can rejoin, and lose no acknowledged write")) {
  follow(lab, 3);
}

}  // namespace nemesis_cases
}  // namespace o2lab
