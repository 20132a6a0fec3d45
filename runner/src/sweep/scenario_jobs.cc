// SPDX-License-Identifier: GPL-2.0-or-later
// The steps of ScenarioCluster that go on while a hold or a park blocks an earlier one.
#include "base/text/strings.h"
#include "caseapi/trigger_engine.h"
#include "sweep/scenario_cluster.h"

namespace o2lab {

namespace {

/// A command that takes longer during a stall counts as blocked. An error only makes two steps overlap.
constexpr Duration kTimeToBlock = 1s;

}  // namespace

void ScenarioCluster::wait_for_progress(const std::function<bool()>& is_done) {
  const Duration limit = step_limit();
  const Deadline end = Deadline::in(limit);
  lab_.wait_until("the commands of the scenario", limit + 1min, [&] {
    return PredicateResult{is_done() || jobs_.first_failure() || end.passed(), ""};
  });
  if (const std::optional<NodeJobs::Job> failed = jobs_.first_failure())
    end_with(
        failed->error.empty() ? fmt::format("the command \"{}\" has failed", failed->step) : failed->error,
        fmt::format("node{}: {}: exit {}", failed->node, failed->step, failed->status));
  if (is_done()) return;
  std::vector<std::string> hung;
  for (const NodeJobs::Job& job : jobs_.pending())
    hung.push_back(fmt::format("{} on node{}", job.step, job.node));
  end_with_hang(fmt::format("{} made no progress for {}", fmt::join(hung, ", "), human(limit)));
}

void ScenarioCluster::start(int node, const std::string& name, const std::string& command,
                            NodeJobs::Order order) {
  begin_step(fmt::format("{} on node{}", name, node));
  const size_t job = jobs_.start(node, name, name, command, order);
  const Deadline blocked = Deadline::in(kTimeToBlock);
  // A command may also wait for a later step behind a command that a stall has delayed.
  wait_for_progress(
      [&] { return jobs_.has_ended(job) || (blocked.passed() && rivals_ && rivals_->has_stalled()); });
}

size_t ScenarioCluster::start_waiter(int node, const std::string& name, const std::string& command,
                                     NodeJobs::Order order) {
  begin_step(fmt::format("{} on node{}", name, node));
  const size_t job = jobs_.start(node, name, name, command, order);
  // A blocked request causes no event that could be awaited.
  const Deadline blocked = Deadline::in(kTimeToBlock);
  wait_for_progress([&] { return blocked.passed(); });
  return job;
}

void ScenarioCluster::wait_for_jobs(int node) {
  lab_.step("wait for the commands to end");
  wait_for_progress([&] { return jobs_.pending(node).empty(); });
}

void ScenarioCluster::check_still_waits(size_t job, int waiter, int holder) {
  const bool has_ended = jobs_.has_ended(job);
  wait_for_progress([] { return true; });
  if (has_ended && members().contains(waiter) && members().contains(holder))
    end_with("an exclusive flock was granted twice",
             fmt::format("node{} has got the lock that node{} holds", waiter, holder));
}

void ScenarioCluster::let_pass(const std::string& step, Duration time) {
  begin_step(step);
  const Deadline end = Deadline::in(time);
  wait_for_progress([&] { return end.passed(); });
}

void ScenarioCluster::start_mount(int node) {
  mounted_.insert(node);
  start(node, "mount", mount_command(), NodeJobs::Order::in_turn);
}

void ScenarioCluster::start_unmount(int node, bool waits_for_later_step) {
  // As at a shutdown: without -c, umount(8) first waits for the locks of statfs().
  constexpr const char* kUnmount = "umount -ic /mnt";
  mounted_.erase(node);
  if (waits_for_later_step)
    start_waiter(node, "umount", kUnmount, NodeJobs::Order::in_turn);
  else
    start(node, "umount", kUnmount, NodeJobs::Order::in_turn);
}

void ScenarioCluster::cut_power(int node) {
  begin_step(fmt::format("kill node{}", node));
  if (rivals_ && !is_user_mode()) rivals_->extend_stall(lab_.stack().bounds().dead_latest + 10s);
  if (lab_.triggers().is_alive(lab_.node(node))) lab_.kill(lab_.node(node));
}

void ScenarioCluster::announce_death(int node) {
  if (!is_user_mode()) return;
  for (const Node* survivor : lab_.survivors())
    start(survivor->number(), "unlink",
          fmt::format("rm -f /sys/kernel/config/cluster/*/heartbeat/*/node{}", node));
}

}  // namespace o2lab
