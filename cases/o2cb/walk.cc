// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that run random sequences of configfs and sysfs operations (`o2work walk`), and compare each result
// with a model of the interface.
#include <gtest/gtest.h>

#include <map>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace walk_cases {

constexpr int kRandomWalkSteps = 2000;
constexpr int kNightlyRandomWalkSteps = 100'000;

/// Checks that up and down events alternate for every node, both per region and globally.
void check_up_and_down_events_alternate(Lab& lab, Node& node, size_t since) {
  // Trace events arrive with a delay. This dummy call returns once the trace has caught up with it.
  EXPECT_EQ(lab.calls(node).write("/dev/null", "."), "ok");
  std::map<std::string, std::string> last;
  size_t events = 0;
  std::string first_error;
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
    if (now == before && first_error.empty()) first_error = fmt::format("{}: {} twice", key, now);
    last[key] = now;
  }
  EXPECT_EQ(first_error, "") << node.name() << ", event " << events;
  for (const auto& [key, state] : last)
    EXPECT_EQ(state, "down") << node.name() << ": " << key << " at the end";
}

/// Returns the `o2work walk` command. Its seed derives from the seed of the run, so that --seed selects or
/// repeats a walk.
std::string random_configfs_walk_command(const Lab& lab, const Node& node, int steps,
                                         const std::string& extra_options) {
  return fmt::format("o2work walk --seed {} --ops {} {}",
                     lab.seed() * 16 + static_cast<uint64_t>(node.number()), steps, extra_options);
}

void load_modules(Node& node) {
  node.sh(
      "set -e; modprobe -a ocfs2_nodemanager ocfs2_stack_o2cb ocfs2; echo o2cb > /sys/fs/ocfs2/cluster_stack; mkdir -p /mnt; echo 1 > /sys/kernel/tracing/events/o2cb/o2hb_node_event/enable");
}

/// Runs `command`, a random sequence of configfs operations (`o2work walk`). On failure, the message includes
/// all operations that led to the failure.
void run_random_configfs_walk(Lab& lab, Node& node, const std::string& command, int steps) {
  const CommandResult result = node.run(command, 120s + steps * 50ms);
  lab.step(result.out);
  EXPECT_TRUE(result.ok()) << node.name() << ": " << command << ": " << result.status_text() << "\n"
                           << result.out << result.err;
}

/// Runs a random sequence of configfs operations that also mounts and unmounts. Each node uses its own
/// volume, because nodes that have no membership links to each other must not share a volume.
void run_random_configfs_walk_with_mounts(Lab& lab, int steps) {
  on_each(lab.nodes(), load_modules);
  for (Node* node : lab.nodes()) node->sh(o2cb_script::mkfs(lab.topology(), node->number() - 1), 90s);
  const size_t since = lab.events().position();
  on_each(lab.nodes(), [&](Node& node) {
    const int volume = node.number() - 1;
    run_random_configfs_walk(
        lab, node,
        random_configfs_walk_command(
            lab, node, steps,
            fmt::format("--volume {} --uuid {} --directory /mnt --address {}", o2cb_script::device(volume),
                        lab.o2cb().uuid(volume), o2cb_script::address(node.number()))),
        steps);
  });
  for (Node* node : lab.nodes()) check_up_and_down_events_alternate(lab, *node, since);
}

void run_concurrent_random_configfs_walks(Lab& lab, int steps, int walkers) {
  on_each(lab.nodes(), load_modules);
  const size_t since = lab.events().position();
  on_each(lab.nodes(), [&](Node& node) {
    run_random_configfs_walk(
        lab, node, random_configfs_walk_command(lab, node, steps, fmt::format("--walkers {}", walkers)),
        steps);
  });
  for (Node* node : lab.nodes()) check_up_and_down_events_alternate(lab, *node, since);
}

LAB_CASE(
    Walk, OneWalkerKnowsEveryAnswer, Nodes(1), Until(Ready::booted), Part("10"),
    Guards(
        "each of 2,000 random configfs, sysfs and mount operations returns exactly what the interface specifies")) {
  run_random_configfs_walk_with_mounts(lab, kRandomWalkSteps);
}

LAB_CASE(
    Walk, EightWalkersAtOnce, Nodes(1), Until(Ready::booted), Part("10"),
    Guards(
        "eight threads that make and remove links, nodes and regions get no wrong result and no lost or duplicate event")) {
  run_concurrent_random_configfs_walks(lab, kRandomWalkSteps, 8);
}

LAB_CASE(
    Walk, ThreeNodesWithMountsForLong, Nodes(3), Volumes(3), Until(Ready::booted), Part("10"), Nightly(),
    Guards(
        "random configfs, sysfs and mount operations on three nodes, 100,000 in all, return exactly what the interface specifies")) {
  run_random_configfs_walk_with_mounts(lab, kNightlyRandomWalkSteps / 3 + 1);
}

LAB_CASE(
    Walk, SixteenWalkersForLong, Nodes(1), Until(Ready::booted), Part("10"), Nightly(),
    Guards(
        "sixteen threads that make 100,000 random operations get no wrong result and no lost or duplicate event")) {
  run_concurrent_random_configfs_walks(lab, kNightlyRandomWalkSteps, 16);
}

}  // namespace walk_cases
}  // namespace o2lab
