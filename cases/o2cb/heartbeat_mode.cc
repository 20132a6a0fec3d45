// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for /sys/fs/o2cb/heartbeat_mode, which selects disk heartbeat or membership managed by userspace. The
// mode cannot change while a cluster exists.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace heartbeat_mode_cases {

constexpr const char* kHeartbeatModePath = o2cb_script::kHeartbeatMode;
constexpr const char* kConfigfsClustersDir = "/sys/kernel/config/cluster";

ConfigCalls load_modules(Lab& lab) {
  lab.node(1).sh("modprobe -a ocfs2_nodemanager ocfs2_stack_o2cb ocfs2");
  return lab.calls(lab.node(1));
}

LAB_CASE(HeartbeatMode, IsDiskUntilItIsSetAndReadsAsOneWord, Nodes(1), Until(Ready::booted), Part("10"),
         Guards("heartbeat_mode defaults to disk, and accepts disk and user with or without a newline")) {
  ConfigCalls calls = load_modules(lab);
  EXPECT_EQ(calls.read(kHeartbeatModePath), "disk\n");
  for (const std::string path : {kHeartbeatModePath, "/sys/o2cb/heartbeat_mode"}) {
    for (const std::string end : {"", "\n"}) {
      for (const std::string word : {"user", "disk", "disk"}) {
        EXPECT_EQ(calls.write(path, word + end), "ok") << path << " " << word;
        EXPECT_EQ(calls.read(kHeartbeatModePath), word + "\n");
        EXPECT_EQ(calls.read("/sys/o2cb/heartbeat_mode"), word + "\n");
      }
    }
  }
}

LAB_CASE(
    HeartbeatMode, DiskIsThereWhateverElseIs, Nodes(1), Until(Ready::booted), Part("09"),
    Guards(
        "heartbeat_mode reads disk by default, rejects unknown words, and cannot be written while a cluster directory exists")) {
  ConfigCalls calls = load_modules(lab);
  const std::string cluster = std::string(kConfigfsClustersDir) + "/lab";
  for (const std::string path : {kHeartbeatModePath, "/sys/o2cb/heartbeat_mode"}) {
    EXPECT_EQ(calls.read(path), "disk\n");
    for (const char* word : {"disk", "disk\n"}) EXPECT_EQ(calls.write(path, word), "ok") << path;
    for (const char* word : {"\n", "d", "dis", "disks", "disk\n\n", "DISK", "nothing"})
      EXPECT_EQ(calls.write(path, word), "EINVAL") << path << ": \"" << word << "\"";
    EXPECT_EQ(calls.read(path), "disk\n");
  }
  ASSERT_EQ(calls.mkdir(cluster), "ok");
  EXPECT_EQ(calls.write(kHeartbeatModePath, "disk"), "EBUSY");
  EXPECT_EQ(calls.read(kHeartbeatModePath), "disk\n");
  EXPECT_EQ(calls.rmdir(cluster), "ok");
  EXPECT_EQ(calls.write(kHeartbeatModePath, "disk"), "ok");
}

LAB_CASE(HeartbeatMode, RefusesEveryOtherWord, Nodes(1), Until(Ready::booted), Part("10"),
         Guards("heartbeat_mode rejects anything but disk and user with EINVAL, and keeps its value")) {
  ConfigCalls calls = load_modules(lab);
  for (const std::string mode : {"user", "disk"}) {
    ASSERT_EQ(calls.write(kHeartbeatModePath, mode), "ok");
    for (const std::string word :
         {"\n",       "\n\n",    " ",         "u",         "use",   "users",  "user ", " user",
          "user\n\n", "user\nx", "USER",      "User",      "d",     "dis",    "disks", "disk\n\n",
          "\ndisk",   "DISK",    "disk user", "user,disk", "local", "global", "0",     "1"}) {
      EXPECT_EQ(calls.write(kHeartbeatModePath, word), "EINVAL") << mode << ": \"" << word << "\"";
      EXPECT_EQ(calls.read(kHeartbeatModePath), mode + "\n") << "\"" << word << "\"";
    }
    EXPECT_EQ(calls.write(kHeartbeatModePath, std::string(5000, 'u')), "EINVAL");
    EXPECT_EQ(calls.read(kHeartbeatModePath), mode + "\n");
  }
}

LAB_CASE(HeartbeatMode, IsFixedWhileAClusterDirectoryExists, Nodes(1), Until(Ready::booted), Part("10"),
         Guards("writing heartbeat_mode fails with EBUSY while a cluster directory exists")) {
  ConfigCalls calls = load_modules(lab);
  const std::string cluster = std::string(kConfigfsClustersDir) + "/lab";
  for (const std::string mode : {"disk", "user"}) {
    ASSERT_EQ(calls.write(kHeartbeatModePath, mode), "ok");
    ASSERT_EQ(calls.mkdir(cluster), "ok");
    for (const char* word : {"disk", "user", "user\n", "disk\n"}) {
      EXPECT_EQ(calls.write(kHeartbeatModePath, word), "EBUSY") << mode;
      EXPECT_EQ(calls.read(kHeartbeatModePath), mode + "\n");
    }
    EXPECT_EQ(calls.mkdir(std::string(kConfigfsClustersDir) + "/other"), "ENOSPC");
    EXPECT_EQ(calls.write(kHeartbeatModePath, "user"), "EBUSY") << "after a mkdir that failed";
    EXPECT_EQ(calls.rmdir(cluster), "ok");
    EXPECT_EQ(calls.write(kHeartbeatModePath, mode), "ok") << "the removed cluster directory still blocks it";
  }
}

LAB_CASE(
    HeartbeatMode, ClusterModeFileIsLocalInUserMode, Nodes(1), Until(Ready::booted), Part("10"),
    Guards(
        "in user mode, the cluster's heartbeat/mode reads local and rejects global, so that unmodified tools work")) {
  ConfigCalls calls = load_modules(lab);
  const std::string cluster = std::string(kConfigfsClustersDir) + "/lab";
  const std::string file = cluster + "/heartbeat/mode";
  ASSERT_EQ(calls.mkdir(cluster), "ok");
  EXPECT_EQ(calls.read(file), "local\n");
  EXPECT_EQ(calls.write(file, "global\n"), "ok");
  EXPECT_EQ(calls.read(file), "global\n");
  lab.step("switch to user mode after global heartbeat");
  ASSERT_EQ(calls.rmdir(cluster), "ok");
  ASSERT_EQ(calls.write(kHeartbeatModePath, "user"), "ok");
  ASSERT_EQ(calls.mkdir(cluster), "ok");
  EXPECT_EQ(calls.read(file), "local\n");
  EXPECT_EQ(calls.write(file, "local\n"), "ok");
  EXPECT_EQ(calls.write(file, "local"), "ok");
  for (const char* word : {"global", "global\n", "user", "disk", "elsewhere"}) {
    EXPECT_EQ(calls.write(file, word), "EINVAL") << word;
    EXPECT_EQ(calls.read(file), "local\n") << word;
  }
}

LAB_CASE(
    HeartbeatMode, DecidesWhatARegionIs, Nodes(1), Until(Ready::booted), Part("10"),
    Guards(
        "a region has disk attributes and takes no links in disk mode, and has no attributes in user mode")) {
  ConfigCalls calls = load_modules(lab);
  const std::string cluster = std::string(kConfigfsClustersDir) + "/lab";
  const std::string region = cluster + "/heartbeat/A";
  const std::string node = cluster + "/node/one";
  ASSERT_EQ(calls.mkdir(cluster), "ok");
  ASSERT_EQ(calls.mkdir(region), "ok");
  ASSERT_EQ(calls.mkdir(node), "ok");
  const std::string attributes = calls.list(region);
  for (const char* name : {"block_bytes", "blocks", "dev", "pid", "start_block"})
    EXPECT_NE((" " + attributes + " ").find(fmt::format(" {} ", name)), std::string::npos) << attributes;
  EXPECT_EQ(calls.ln(node, region + "/one"), "EPERM");
  for (const std::string& dir : {region, node, cluster}) ASSERT_EQ(calls.rmdir(dir), "ok");
  ASSERT_EQ(calls.write(kHeartbeatModePath, "user"), "ok");
  ASSERT_EQ(calls.mkdir(cluster), "ok");
  ASSERT_EQ(calls.mkdir(region), "ok");
  EXPECT_EQ(calls.list(region), "");
}

}  // namespace heartbeat_mode_cases
}  // namespace o2lab
