// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that inject memory allocation failures into configfs and sysfs calls. Each call must return ENOMEM
// and change nothing.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <sstream>
#include <string>
#include <vector>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace allocation_cases {

/// A configfs or sysfs call, together with the call that undoes it.
struct ConfigCallWithUndo {
  std::string description;
  std::function<std::string(ConfigCalls&)> run;
  std::function<std::string(ConfigCalls&)> undo;
  /// A result that is accepted in addition to a plain ENOMEM. configfs can run out of memory after o2cb has
  /// accepted a link, which causes an up event and a down event
  /// (Documentation/filesystems/ocfs2-heartbeat.rst).
  std::string alternative_result = {};
};

/// Returns all visible state: the configfs items, links and attributes, the heartbeat mode and the live
/// nodes.
std::vector<std::string> snapshot_cluster_config(Node& node) {
  std::istringstream lines(node.sh(
      "cd /sys/kernel/config; find . -exec ls -ld --time-style=+ {} +; grep -r . . ; cat /sys/fs/o2cb/heartbeat_mode /sys/kernel/debug/o2hb/livenodes"));
  std::vector<std::string> out;
  for (std::string line; std::getline(lines, line);) out.push_back(line);
  // The lines are sorted because an entry that is created again changes its position in the directory.
  std::sort(out.begin(), out.end());
  return out;
}

/// Repeats the call with fault injection: first its first kernel memory allocation fails, then its second,
/// and so on. Returns the number of allocations.
int fail_each_allocation(Lab& lab, Node& node, const ConfigCallWithUndo& call) {
  ConfigCalls calls = lab.calls(node);
  const std::vector<std::string> before = snapshot_cluster_config(node);
  constexpr int kMaxAllocations = 200;
  int refused = 0;
  for (int nth = 1; nth <= kMaxAllocations; ++nth) {
    ConfigCalls failing = calls.with_failing_allocation(nth);
    std::string result = call.run(failing);
    const bool injected = result.starts_with("injected ");
    if (injected) result = result.substr(result.find(' ') + 1);
    if (result.starts_with("ok")) {
      // Either the kernel tolerates the failure of this allocation, or the call has fewer allocations. In
      // both cases the call must have succeeded completely.
      EXPECT_TRUE(call.undo(calls).starts_with("ok")) << call.description << ", allocation " << nth;
    } else {
      if (result != call.alternative_result) {
        EXPECT_EQ(result, "ENOMEM") << call.description << ", allocation " << nth
                                    << ": expected ENOMEM and no event";
      }
      ++refused;
    }
    EXPECT_EQ(snapshot_cluster_config(node), before) << call.description << ", allocation " << nth;
    if (!injected) {
      EXPECT_EQ(result.substr(0, 2), "ok") << call.description << " without a failure";
      EXPECT_GT(refused, 0) << call.description << ": no allocation failed";
      return nth - 1;
    }
    if (testing::Test::HasFailure()) return nth;
  }
  ADD_FAILURE() << call.description << " still allocates after " << kMaxAllocations;
  return kMaxAllocations;
}

void log_allocation_count(Lab& lab, const ConfigCallWithUndo& call, int failures) {
  lab.events().add(0, "case", "allocations_failed", {{"call", call.description}, {"count", failures}});
}

LAB_CASE(
    Allocation, EachFailureInACallIsToldAndChangesNothing, Nodes(1), Until(Ready::o2cb), UserMode(),
    OnKernel("debug", {"kasan"}), Part("10"),
    Guards(
        "when any allocation fails while clusters, nodes, regions or links are made or removed, the call returns ENOMEM and changes nothing")) {
  Node& node = lab.node(1);
  const std::string cluster = o2cb_script::cluster_dir(lab.topology());
  ConfigCalls calls = lab.calls(node);
  calls.enable_allocation_failures();
  const std::string region = cluster + "/heartbeat/A";
  const std::string link = region + "/link";
  const std::string self = cluster + "/node/node1";
  const auto mkdir = [](const std::string& dir) {
    return ConfigCallWithUndo{"mkdir " + dir, [dir](ConfigCalls& c) { return c.mkdir(dir); },
                              [dir](ConfigCalls& c) { return c.rmdir(dir); }};
  };
  const auto rmdir = [](const std::string& dir) {
    return ConfigCallWithUndo{"rmdir " + dir, [dir](ConfigCalls& c) { return c.rmdir(dir); },
                              [dir](ConfigCalls& c) { return c.mkdir(dir); }};
  };
  const auto write = [](const std::string& file, const std::string& text, const std::string& old) {
    return ConfigCallWithUndo{"write " + file, [file, text](ConfigCalls& c) { return c.write(file, text); },
                              [file, old](ConfigCalls& c) { return c.write(file, old); }};
  };
  const ConfigCallWithUndo ln{"ln " + link, [&](ConfigCalls& c) { return c.ln(self, link); },
                              [&](ConfigCalls& c) { return c.rm(link); },
                              "ENOMEM, A 1 up, global 1 up, A 1 down, global 1 down"};
  const ConfigCallWithUndo rm{"rm " + link, [&](ConfigCalls& c) { return c.rm(link); },
                              [&](ConfigCalls& c) { return c.ln(self, link); }};
  const auto test_calls = [&](const std::vector<ConfigCallWithUndo>& undoable_calls) {
    for (const ConfigCallWithUndo& call : undoable_calls)
      log_allocation_count(lab, call, fail_each_allocation(lab, node, call));
  };
  test_calls(
      {mkdir(cluster + "/node/node2"), mkdir(region), write(cluster + "/fence_method", "panic\n", "reset\n"),
       write(cluster + "/heartbeat/dead_threshold", "9", fmt::format("{}", lab.topology().dead_threshold))});
  ASSERT_EQ(calls.mkdir(region), "ok");
  test_calls({ln});
  ASSERT_EQ(calls.ln(self, link), "ok, A 1 up, global 1 up");
  test_calls({rm});
  ASSERT_EQ(calls.rm(link), "ok, A 1 down, global 1 down");
  test_calls({rmdir(region), write(self + "/local", "0", "1")});
}

LAB_CASE(
    Allocation, EachFailureBeforeThereIsAClusterChangesNothing, Nodes(1), Until(Ready::o2cb), UserMode(),
    OnKernel("debug", {"kasan"}), Part("10"),
    Guards(
        "when any allocation fails while a cluster is created or the heartbeat mode is set, the call returns ENOMEM and changes nothing")) {
  Node& node = lab.node(1);
  const std::string cluster = o2cb_script::cluster_dir(lab.topology());
  ConfigCalls calls = lab.calls(node);
  calls.enable_allocation_failures();
  const std::string self = cluster + "/node/node1";
  ASSERT_EQ(calls.rmdir(self), "ok");
  ASSERT_EQ(calls.rmdir(cluster), "ok");
  const ConfigCallWithUndo mkdir{"mkdir " + cluster, [&](ConfigCalls& c) { return c.mkdir(cluster); },
                                 [&](ConfigCalls& c) { return c.rmdir(cluster); }};
  const ConfigCallWithUndo mode{
      "write disk", [](ConfigCalls& c) { return c.write(o2cb_script::kHeartbeatMode, "disk\n"); },
      [](ConfigCalls& c) { return c.write(o2cb_script::kHeartbeatMode, "user\n"); }};
  for (const ConfigCallWithUndo& call : {mkdir, mode})
    log_allocation_count(lab, call, fail_each_allocation(lab, node, call));
  ASSERT_EQ(calls.mkdir(cluster), "ok");
  const ConfigCallWithUndo rmdir{"rmdir " + cluster, [&](ConfigCalls& c) { return c.rmdir(cluster); },
                                 [&](ConfigCalls& c) { return c.mkdir(cluster); }};
  log_allocation_count(lab, rmdir, fail_each_allocation(lab, node, rmdir));
}

}  // namespace allocation_cases
}  // namespace o2lab
