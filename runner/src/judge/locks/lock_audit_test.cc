// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/locks/lock_audit.h"

#include <gtest/gtest.h>

namespace o2lab::lock_audit_test {

constexpr int kPr = 3, kEx = 5, kBlocked = 2;

std::string lock(int node, int mode, int queue = 0) {
  return fmt::format("LOCK:1,{0},{1},-1,{2},{2}:7,0,0,0,0,0,0,0,0,2\n", queue, mode, node);
}

std::string dump(int node, int master, const std::string& locks, int state = 0, const char* members = "1 2",
                 const char* recovering = "") {
  return fmt::format(
      "Domain: AB  Key: 0x1  Protocol: 1.3\nThread Pid: 9  Node: {}  State: JOINED\nDomain Map: {} \nExit Domain Map: \nLock Resources: 1 (9)\nRecovery Map: {}\nNAME:M01\nLRES:1,{},{},0,0,0,0,0,0,0,3\nRMAP:\nLVBX:00\n{}\nEND\n",
      node, members, recovering, master, state, locks);
}

std::string problems(const std::string& one, const std::string& two) {
  std::string out;
  for (const LockProblem& problem : compare_lock_dumps({one, two}).problems) out += problem.kind;
  return out;
}

TEST(LockAudit, AcceptsSharersWaitersAndUnusedResources) {
  EXPECT_EQ(problems(dump(1, 1, lock(1, kPr) + lock(2, kPr)), dump(2, 1, lock(2, kPr))), "");
  EXPECT_EQ(problems(dump(1, 1, lock(1, kEx) + lock(2, kEx, kBlocked)), dump(2, 1, lock(2, kEx, kBlocked))),
            "");
  EXPECT_EQ(problems(dump(1, 1, lock(1, kEx)), dump(2, 255, "")), "");
}

TEST(LockAudit, NamesEachKindOfProblem) {
  const std::string unused = dump(2, 1, "");
  EXPECT_EQ(problems(dump(1, 1, lock(1, kEx)), dump(2, 2, lock(2, kPr))), "incompatible grants");
  EXPECT_EQ(problems(dump(1, 1, lock(1, kEx)), dump(2, 2, "")), "two masters");
  EXPECT_EQ(problems(dump(1, 3, lock(1, kEx)), unused), "no living master");
  EXPECT_EQ(problems(dump(1, 1, lock(3, kEx)), unused), "lock of a former member");
  EXPECT_EQ(problems(dump(1, 1, ""), dump(2, 1, lock(2, kEx))), "lock unknown to its master");
  EXPECT_EQ(problems(dump(1, 1, lock(1, kEx), 0x2), unused), "resource left in recovery");
  EXPECT_EQ(problems(dump(1, 1, lock(1, kEx), 0x20), unused), "resource left in migration");
  EXPECT_EQ(problems(dump(1, 1, "", 0, "1 2", "3"), unused), "endless recovery");
}

TEST(LockAudit, JudgesNeitherAnUnannouncedDeathNorATruncatedDump) {
  EXPECT_EQ(compare_lock_dumps({dump(1, 2, lock(1, kEx))}).domains, 0U);
  const std::string master = dump(1, 1, lock(2, kEx));
  for (size_t bytes = 0; bytes < master.size(); ++bytes)
    if (bytes >= master.find("NAME:")) {
      EXPECT_EQ(problems(master.substr(0, bytes) + "END\n", dump(2, 1, lock(2, kEx))), "") << bytes;
    }
}

}  // namespace o2lab::lock_audit_test
