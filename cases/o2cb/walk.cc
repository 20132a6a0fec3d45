// SPDX-License-Identifier: GPL-2.0-or-later
// Random walks over configfs and sysfs (o2work walk), with each result compared with a model of the
// interface.
#include <gtest/gtest.h>

#include <map>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace walk_cases {

constexpr int kSteps = 2000;
constexpr int kNightlySteps = 100'000;

/// Checks that up and down events alternate, for each region and for the node as a whole.
void check_turns(Lab& lab, Node& node, size_t since) {
  // The trace arrives late: wait until it has caught up with this call.
  EXPECT_EQ(lab.calls(node).write("/dev/null", "."), "ok");
  std::map<std::string, std::string> last;
  size_t events = 0;
  std::string wrong;
  for (const Event& event : lab.events().since(since, [&](const Event& e) {
         return e.node == node.number() && e.source == event_source::kTrace &&
                (e.is(event_type::kMembershipChange) ||
                 (e.is(event_type::kTraceLine) &&
                  e.fields.value("text", "").find("LOST") != std::string::npos));
       })) {
    // The trace buffer overflowed, so nothing can be concluded.
    if (event.is(event_type::kTraceLine))
      return lab.step("events were lost: " + event.fields.value("text", ""));
    ++events;
    const std::string key = fmt::format("{} \"{}\" node {}", event.fields.value("class", ""),
                                        event.fields.value("region", ""), event.fields.value("node", ""));
    const std::string now = event.fields.value("event", "");
    const std::string before = last.count(key) != 0 ? last[key] : "down";
    if (now == before && wrong.empty()) wrong = fmt::format("{}: {} twice", key, now);
    last[key] = now;
  }
  EXPECT_EQ(wrong, "") << node.name() << ", event " << events;
  for (const auto& [key, state] : last)
    EXPECT_EQ(state, "down") << node.name() << ": " << key << " at the end";
}

/// Derives all randomness from the seed of the run, so that --seed selects or repeats a walk.
std::string walk(const Lab& lab, const Node& node, int steps, const std::string& more) {
  return fmt::format("o2work walk --seed {} --ops {} {}",
                     lab.seed() * 16 + static_cast<uint64_t>(node.number()), steps, more);
}

void with_modules(Node& node) {
  node.sh(
      "set -e; modprobe -a ocfs2_nodemanager ocfs2_stack_o2cb ocfs2; echo o2cb > /sys/fs/ocfs2/cluster_stack; mkdir -p /mnt; echo 1 > /sys/kernel/tracing/events/o2cb/o2hb_node_event/enable");
}

/// Runs the walk; a failure prints all steps that lead to it.
void run_walk(Lab& lab, Node& node, const std::string& command, int steps) {
  const CommandResult result = node.run(command, 120s + steps * 50ms);
  lab.step(result.out);
  EXPECT_TRUE(result.ok()) << node.name() << ": " << command << ": " << result.status_text() << "\n"
                           << result.out << result.err;
}

/// Each node uses its own volume, as nodes that do not link each other must not share one.
void walk_with_mounts(Lab& lab, int steps) {
  on_each(lab.nodes(), with_modules);
  for (Node* node : lab.nodes()) node->sh(o2cb_script::mkfs(lab.topology(), node->number() - 1), 90s);
  const size_t since = lab.events().position();
  on_each(lab.nodes(), [&](Node& node) {
    const int volume = node.number() - 1;
    run_walk(
        lab, node,
        walk(lab, node, steps,
             fmt::format("--volume {} --uuid {} --directory /mnt --address {}", o2cb_script::device(volume),
                         lab.o2cb().uuid(volume), o2cb_script::address(node.number()))),
        steps);
  });
  for (Node* node : lab.nodes()) check_turns(lab, *node, since);
}

void walk_at_once(Lab& lab, int steps, int walkers) {
  on_each(lab.nodes(), with_modules);
  const size_t since = lab.events().position();
  on_each(lab.nodes(), [&](Node& node) {
    run_walk(lab, node, walk(lab, node, steps, fmt::format("--walkers {}", walkers)), steps);
  });
  for (Node* node : lab.nodes()) check_turns(lab, *node, since);
}

LAB_CASE(
    Walk, OneWalkerKnowsEveryAnswer, Nodes(1), Until(Ready::booted), Part("10"),
    Guards(
        "each of 2,000 random configfs, sysfs and mount operations returns exactly what the interface specifies")) {
  walk_with_mounts(lab, kSteps);
}

LAB_CASE(
    Walk, EightWalkersAtOnce, Nodes(1), Until(Ready::booted), Part("10"),
    Guards(
        "eight threads that make and remove links, nodes and regions get no wrong result and no lost or duplicate event")) {
  walk_at_once(lab, kSteps, 8);
}

LAB_CASE(
    Walk, ThreeNodesWithMountsForLong, Nodes(3), Volumes(3), Until(Ready::booted), Part("10"), Nightly(),
    Guards(
        "random configfs, sysfs and mount operations on three nodes, 100,000 in all, return exactly what the interface specifies")) {
  walk_with_mounts(lab, kNightlySteps / 3 + 1);
}

LAB_CASE(
    Walk, SixteenWalkersForLong, Nodes(1), Until(Ready::booted), Part("10"), Nightly(),
    Guards(
        "sixteen threads that make 100,000 random operations get no wrong result and no lost or duplicate event")) {
  walk_at_once(lab, kNightlySteps, 16);
}

}  // namespace walk_cases
}  // namespace o2lab
