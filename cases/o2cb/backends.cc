// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for the registration of heartbeat backends, and for the protection of the active backend.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace backends_cases {

constexpr const char* kHeartbeatModePath = o2cb_script::kHeartbeatMode;
constexpr const char* kConfigfsClusterPath = "/sys/kernel/config/cluster/lab";

/// Returns the line of backend `name` in o2hb/backends in debugfs, or "" if the backend is not registered. A
/// line such as "disk ocfs2_nodemanager active 0" has the name, the module, the state and the number of
/// clusters.
std::string heartbeat_backend_debugfs_line(Node& node, const std::string& name) {
  return node.sh(fmt::format("sed -n 's/^{0} .*/&/p' /sys/kernel/debug/o2hb/backends | tr -d '\\n'", name));
}

LAB_CASE(
    Backends, SecondOneRegisters, Nodes(1), Until(Ready::booted), Part("04"),
    Guards(
        "a second heartbeat backend can register and is listed, while disk heartbeat stays active and counts its clusters")) {
  Node& node = lab.node(1);
  Probe probe = lab.probe(node);
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "disk"), "disk ocfs2_nodemanager active 0");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "");
  ASSERT_EQ(probe.backend("register"), "ok");
  EXPECT_EQ(probe.backend("register"), "EEXIST");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "o2probe o2probe - 0");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "disk"), "disk ocfs2_nodemanager active 0");
  node.sh(fmt::format("mkdir {}", kConfigfsClusterPath));
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "disk"), "disk ocfs2_nodemanager active 1");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "o2probe o2probe - 0");
  node.sh(fmt::format("mkdir {0}/heartbeat/A && [ -f {0}/heartbeat/A/dev ] && rmdir {0}/heartbeat/A",
                      kConfigfsClusterPath));
  EXPECT_EQ(probe.backend("unregister"), "ok") << "it is not in use";
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "");
  EXPECT_EQ(probe.backend("unregister"), "ENOENT");
  node.sh(fmt::format("rmdir {}", kConfigfsClusterPath));
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "disk"), "disk ocfs2_nodemanager active 0");
  lab.step("unloading the module unregisters its backend");
  EXPECT_EQ(probe.backend("register"), "ok");
  EXPECT_EQ(probe.unload(), "ok");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "");
}

LAB_CASE(
    Backends, OneInUseCanNeitherGoNorBeLeft, Nodes(1), Until(Ready::booted), Part("09"),
    Guards(
        "the active heartbeat backend creates all regions, cannot be unregistered, and cannot be replaced while a cluster directory exists")) {
  Node& node = lab.node(1);
  Probe probe = lab.probe(node);
  ConfigCalls calls = lab.calls(node);
  EXPECT_EQ(calls.write(kHeartbeatModePath, "o2probe"), "EINVAL") << "it is not registered";
  ASSERT_EQ(probe.backend("register"), "ok");
  ASSERT_EQ(calls.write(kHeartbeatModePath, "o2probe"), "ok");
  EXPECT_EQ(calls.read(kHeartbeatModePath), "o2probe\n");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "o2probe o2probe active 0");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "disk"), "disk ocfs2_nodemanager - 0");
  EXPECT_EQ(probe.backend("unregister"), "EBUSY");
  EXPECT_NE(probe.unload(), "ok");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "o2probe o2probe active 0");
  lab.step("with a cluster directory");
  ASSERT_EQ(calls.mkdir(kConfigfsClusterPath), "ok");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "o2probe o2probe active 1");
  EXPECT_EQ(calls.write(kHeartbeatModePath, "disk"), "EBUSY");
  EXPECT_EQ(calls.read(kHeartbeatModePath), "o2probe\n");
  EXPECT_EQ(probe.backend("unregister"), "EBUSY");
  EXPECT_NE(probe.unload(), "ok");
  EXPECT_EQ(calls.mkdir(std::string(kConfigfsClusterPath) + "/heartbeat/A"), "EOPNOTSUPP")
      << "the test backend's own error";
  EXPECT_EQ(calls.write(std::string(kConfigfsClusterPath) + "/heartbeat/mode", "global"), "EINVAL");
  ASSERT_EQ(calls.rmdir(kConfigfsClusterPath), "ok");
  lab.step("without a cluster directory");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "o2probe o2probe active 0");
  EXPECT_EQ(calls.write(kHeartbeatModePath, "disk"), "ok");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "o2probe o2probe - 0");
  EXPECT_EQ(probe.unload(), "ok");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "o2probe"), "");
  EXPECT_EQ(heartbeat_backend_debugfs_line(node, "disk"), "disk ocfs2_nodemanager active 0");
}

}  // namespace backends_cases
}  // namespace o2lab
