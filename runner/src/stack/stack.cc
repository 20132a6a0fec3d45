// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/stack.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/strings.h"
#include "cluster/suite_disk.h"
#include "cluster/volume_disks.h"
#include "stack/file_systems.h"
#include "stack/mkfs_command.h"

namespace o2lab {

StackRow watch_stack();
StackRow pacemaker_stack();
StackRow dlm_stack();
StackRow controld_stack();

const std::vector<StackRow>& stacks() {
  static const std::vector<StackRow> rows{
      o2cb_stack(), o2cb_user_stack(), pacemaker_stack(), watch_stack(), dlm_stack(), controld_stack(),
  };
  return rows;
}

const char* name_of(Ready ready) {
  switch (ready) {
    case Ready::booted:
      return "booted";
    case Ready::o2cb:
      return "o2cb";
    case Ready::heartbeat:
      return "heartbeat";
    case Ready::mounted:
      return "mounted";
    case Ready::pacemaker:
      return "pacemaker";
    case Ready::managed:
      return "managed";
  }
  return "?";
}

std::optional<Ready> ready_named(std::string_view name) {
  if (name == "configured") return Ready::configured;
  for (const Ready ready :
       {Ready::booted, Ready::o2cb, Ready::heartbeat, Ready::mounted, Ready::pacemaker, Ready::managed})
    if (name == name_of(ready)) return ready;
  return std::nullopt;
}

std::string stack_error(const std::string& stack, const std::string& file_system) {
  std::vector<std::string> names, supporting_stacks;
  for (const StackRow& row : stacks()) {
    names.emplace_back(row.name);
    if (std::count(row.file_systems.begin(), row.file_systems.end(), file_system) > 0)
      supporting_stacks.emplace_back(row.name);
  }
  if (std::count(names.begin(), names.end(), stack) == 0)
    return fmt::format("\"{}\" is not a cluster stack: use {}", stack, fmt::join(names, ", "));
  if (supporting_stacks.empty()) return file_system_name_error(file_system);
  if (std::count(supporting_stacks.begin(), supporting_stacks.end(), stack) == 0)
    return fmt::format("{} does not run on the stack {}: use {}", file_system, stack,
                       fmt::join(supporting_stacks, ", "));
  return "";
}

const StackRow& stack_named(std::string_view name) {
  for (const StackRow& row : stacks())
    if (name == row.name) return row;
  fail(ErrorKind::input, "{}", stack_error(std::string(name), ""));
}

std::string stack_requirements_error(const ClusterPlan& plan) {
  const StackRow& row = stack_of(plan.topology);
  return row.lacks == nullptr ? "" : row.lacks(plan);
}

/// Inserts the steps of the storage set-up after the steps that start the daemons of the stack.
static void insert_storage_steps(const ClusterPlan& plan, std::vector<StackStep>& steps) {
  const StorageRow& storage = storage_of(plan.topology);
  if (storage.steps == nullptr || storage.managed_stack == plan.topology.stack) return;
  auto at = std::ranges::find(steps, false, &StackStep::after_every_boot);
  for (const StorageStep& step : storage.steps(plan.volumes, plan.topology.disk_size))
    at = 1 +
         steps.insert(at, StackStep{.name = step.name,
                                    .scripts = on_nodes(1, step.writes_disks ? 1 : plan.nodes, step.script),
                                    .after_every_boot = !step.writes_disks,
                                    .limit = 120s});
}

std::vector<StackStep> steps_until(const ClusterPlan& plan, Ready until) {
  std::vector<StackStep> steps = stack_of(plan.topology).steps(plan);
  insert_storage_steps(plan, steps);
  if (const std::string script = suite_setup_script(plan.topology); !script.empty())
    steps.push_back({.name = "set up the suite",
                     .leads_to = Ready::mounted,
                     .scripts = on_nodes(1, 1, script),
                     .limit = 600s});
  std::erase_if(steps, [&](const StackStep& step) { return step.leads_to > until; });
  return steps;
}

std::map<int, std::string> on_nodes(int first, int last, const std::string& script) {
  std::map<int, std::string> out;
  for (int node = first; node <= last; ++node) out[node] = script;
  return out;
}

std::vector<StackStep> mount_steps(const ClusterPlan& plan, const std::function<std::string(int)>& script) {
  std::vector<StackStep> steps;
  // Node 1 mounts first, because the first mount checks all journals. The other nodes can then mount in
  // parallel with little lock contention.
  for (int volume = 0; volume < plan.volumes; ++volume)
    for (const auto& [first, last] : {std::pair{1, 1}, std::pair{2, plan.nodes}})
      steps.push_back({.name = "mount everywhere",
                       .leads_to = Ready::mounted,
                       .scripts = on_nodes(first, last, script(volume)),
                       .limit = 120s});
  return steps;
}

void ClusterStack::run(const StackStep& step, const std::vector<Node*>& nodes) {
  std::vector<Node*> targets = nodes;
  std::erase_if(targets, [&](const Node* node) { return !step.scripts.contains(node->number()); });
  on_each(targets, [&](Node& node) {
    std::string script = step.scripts.at(node.number());
    for (int volume = 0; volume < parts_.cluster.plan().volumes; ++volume)
      if (contains(script, fmt::format("$UUID{}", volume)))
        script.insert(0, fmt::format("UUID{}={}\n", volume, parts_.o2cb.uuid(volume)));
    if (step.refusal.empty()) {
      node.sh(script, step.limit);
    } else if (const CommandResult result = node.run(script, step.limit); !result.ok()) {
      // Without options of the user, only the kernel can have made mkfs fail.
      fail(parts_.cluster.topology().format.empty() ? ErrorKind::check : ErrorKind::input, "{}: {}: {}",
           node.name(), step.refusal,
           result.err.empty() ? result.status_text() : mkfs_error_text(result.err));
    }
  });
  if (step.settle != nullptr) step.settle(parts_, nodes);
}

void ClusterStack::bring_up(Ready until, const std::function<void(const std::string&)>& on_step) {
  for (const StackStep& step : steps_until(parts_.cluster.plan(), until)) {
    on_step(step.name);
    run(step, parts_.cluster.nodes());
  }
}

void ClusterStack::configure(const std::vector<Node*>& nodes) {
  for (const StackStep& step : steps_until(parts_.cluster.plan(), Ready::configured))
    if (step.after_every_boot) run(step, nodes);
}

void ClusterStack::wait_members(const std::vector<Node*>& viewers, const NodeSet& expected, Deadline deadline,
                                int volume) {
  wait_view(
      parts_.hub, fmt::format("DLM domain of volume {} to be nodes {}", volume, text_of(expected)), viewers,
      deadline, [&](Node& node) { return members(node, volume); }, [&](const Node&) { return expected; });
}

}  // namespace o2lab
