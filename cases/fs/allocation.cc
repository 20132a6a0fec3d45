// SPDX-License-Identifier: GPL-2.0-or-later
// Allocation failures injected into configfs and sysfs calls: each must return ENOMEM and change nothing.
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

/// A call and the call that undoes it.
struct Attempt {
  std::string what;
  std::function<std::string(ConfigCalls&)> make;
  std::function<std::string(ConfigCalls&)> undo;
  /// Also accepted: configfs can run out of memory after the link was allowed
  /// (Documentation/filesystems/ocfs2-heartbeat.rst).
  std::string up_and_down = {};
};

/// All visible state: configfs items, links and attributes, the heartbeat mode and the live nodes.
std::vector<std::string> state_of(Node& node) {
  std::istringstream lines(node.sh(
      "cd /sys/kernel/config; find . -exec ls -ld --time-style=+ {} +; grep -r . . ; cat /sys/fs/o2cb/heartbeat_mode /sys/kernel/debug/o2hb/livenodes"));
  std::vector<std::string> out;
  for (std::string line; std::getline(lines, line);) out.push_back(line);
  // Recreated entries change their position in the directory.
  std::sort(out.begin(), out.end());
  return out;
}

/// Fails the first, second, … allocation of the call until none is left; returns their number.
int fail_each(Lab& lab, Node& node, const Attempt& attempt) {
  ConfigCalls calls = lab.calls(node);
  const std::vector<std::string> before = state_of(node);
  constexpr int kMost = 200;
  int refused = 0;
  for (int nth = 1; nth <= kMost; ++nth) {
    ConfigCalls failing = calls.failing(nth);
    std::string answer = attempt.make(failing);
    const bool injected = answer.starts_with("injected ");
    if (injected) answer = answer.substr(answer.find(' ') + 1);
    if (answer.starts_with("ok")) {
      // The kernel can do without this allocation, or none is left: the call must have succeeded completely.
      EXPECT_TRUE(attempt.undo(calls).starts_with("ok")) << attempt.what << ", allocation " << nth;
    } else {
      if (answer != attempt.up_and_down) {
        EXPECT_EQ(answer, "ENOMEM") << attempt.what << ", allocation " << nth
                                    << ": expected ENOMEM and no event";
      }
      ++refused;
    }
    EXPECT_EQ(state_of(node), before) << attempt.what << ", allocation " << nth;
    if (!injected) {
      EXPECT_EQ(answer.substr(0, 2), "ok") << attempt.what << " without a failure";
      EXPECT_GT(refused, 0) << attempt.what << ": no allocation failed";
      return nth - 1;
    }
    if (testing::Test::HasFailure()) return nth;
  }
  ADD_FAILURE() << attempt.what << " still allocates after " << kMost;
  return kMost;
}

void report(Lab& lab, const Attempt& attempt, int failures) {
  lab.events().add(0, "case", "allocations_failed", {{"call", attempt.what}, {"count", failures}});
}

LAB_CASE(
    Allocation, EachFailureInACallIsToldAndChangesNothing, Nodes(1), Until(Ready::o2cb), UserMode(),
    OnKernel("debug", {"kasan"}), Part("10"),
    Guards(
        "when any allocation fails while clusters, nodes, regions or links are made or removed, the call returns ENOMEM and changes nothing")) {
  Node& node = lab.node(1);
  const std::string cluster = o2cb_script::cluster_dir(lab.topology());
  ConfigCalls calls = lab.calls(node);
  calls.allow_failing();
  const std::string region = cluster + "/heartbeat/A";
  const std::string link = region + "/link";
  const std::string self = cluster + "/node/node1";
  const auto mkdir = [](const std::string& dir) {
    return Attempt{"mkdir " + dir, [dir](ConfigCalls& c) { return c.mkdir(dir); },
                   [dir](ConfigCalls& c) { return c.rmdir(dir); }};
  };
  const auto rmdir = [](const std::string& dir) {
    return Attempt{"rmdir " + dir, [dir](ConfigCalls& c) { return c.rmdir(dir); },
                   [dir](ConfigCalls& c) { return c.mkdir(dir); }};
  };
  const auto write = [](const std::string& file, const std::string& text, const std::string& old) {
    return Attempt{"write " + file, [file, text](ConfigCalls& c) { return c.write(file, text); },
                   [file, old](ConfigCalls& c) { return c.write(file, old); }};
  };
  const Attempt ln{"ln " + link, [&](ConfigCalls& c) { return c.ln(self, link); },
                   [&](ConfigCalls& c) { return c.rm(link); },
                   "ENOMEM, A 1 up, global 1 up, A 1 down, global 1 down"};
  const Attempt rm{"rm " + link, [&](ConfigCalls& c) { return c.rm(link); },
                   [&](ConfigCalls& c) { return c.ln(self, link); }};
  const auto all = [&](const std::vector<Attempt>& attempts) {
    for (const Attempt& attempt : attempts) report(lab, attempt, fail_each(lab, node, attempt));
  };
  all({mkdir(cluster + "/node/node2"), mkdir(region), write(cluster + "/fence_method", "panic\n", "reset\n"),
       write(cluster + "/heartbeat/dead_threshold", "9", fmt::format("{}", lab.topology().dead_threshold))});
  ASSERT_EQ(calls.mkdir(region), "ok");
  all({ln});
  ASSERT_EQ(calls.ln(self, link), "ok, A 1 up, global 1 up");
  all({rm});
  ASSERT_EQ(calls.rm(link), "ok, A 1 down, global 1 down");
  all({rmdir(region), write(self + "/local", "0", "1")});
}

LAB_CASE(
    Allocation, EachFailureBeforeThereIsAClusterChangesNothing, Nodes(1), Until(Ready::o2cb), UserMode(),
    OnKernel("debug", {"kasan"}), Part("10"),
    Guards(
        "when any allocation fails while a cluster is created or the heartbeat mode is set, the call returns ENOMEM and changes nothing")) {
  Node& node = lab.node(1);
  const std::string cluster = o2cb_script::cluster_dir(lab.topology());
  ConfigCalls calls = lab.calls(node);
  calls.allow_failing();
  const std::string self = cluster + "/node/node1";
  ASSERT_EQ(calls.rmdir(self), "ok");
  ASSERT_EQ(calls.rmdir(cluster), "ok");
  const Attempt mkdir{"mkdir " + cluster, [&](ConfigCalls& c) { return c.mkdir(cluster); },
                      [&](ConfigCalls& c) { return c.rmdir(cluster); }};
  const Attempt mode{"write disk",
                     [](ConfigCalls& c) { return c.write(o2cb_script::kHeartbeatMode, "disk\n"); },
                     [](ConfigCalls& c) { return c.write(o2cb_script::kHeartbeatMode, "user\n"); }};
  for (const Attempt& attempt : {mkdir, mode}) report(lab, attempt, fail_each(lab, node, attempt));
  ASSERT_EQ(calls.mkdir(cluster), "ok");
  const Attempt rmdir{"rmdir " + cluster, [&](ConfigCalls& c) { return c.rmdir(cluster); },
                      [&](ConfigCalls& c) { return c.mkdir(cluster); }};
  report(lab, rmdir, fail_each(lab, node, rmdir));
}

}  // namespace allocation_cases
}  // namespace o2lab
