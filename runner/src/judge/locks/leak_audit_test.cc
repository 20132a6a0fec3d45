// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/locks/leak_audit.h"

#include <gmock/gmock.h>

namespace o2lab {
namespace leak_audit_test {

using testing::ElementsAre;
using testing::IsEmpty;

std::vector<std::string> texts_of(const UnusedLockObjects& found) {
  std::vector<std::string> out;
  for (const auto& entry : found.by_key) out.push_back(entry.second.text());
  if (!found.inconclusive_reason.empty()) out.push_back(found.inconclusive_reason);
  return out;
}

std::string ocfs2_locks(const char* names, int count) {
  return fmt::format("== ocfs2 D\n{}\n== ocfs2-count D\n{}\n", names, count);
}

std::string domain(int node, int resources, const std::string& text, int mles = 0) {
  return fmt::format(
      "== o2dlm D\nDomain: D  Key: 0x1\nThread Pid: 7  Node: {}  State: JOINED\nDomain Map: 1 2 \n"
      "Lock Resources: {} (9)\nMLEs: {} (9)\nRecovery Map: \n{}",
      node, resources, mles, text);
}

/// Node 1 is the master.
std::string resource(const char* references, const std::vector<int>& lock_owners, int purges = 0,
                     int inflight = 0) {
  std::string out =
      fmt::format("NAME:M1\nLRES:1,1,0,0,{},0,0,{},0,0,3\nRMAP:{}\nLVBX:00\n", purges, inflight, references);
  for (const int node : lock_owners) out += fmt::format("LOCK:1,0,3,-1,{0},{0}:5,0,0,0,0,0,0,0,0,2\n", node);
  return out + "\n";
}

std::vector<std::string> in_o2dlm(const std::string& first, const std::string& second) {
  return texts_of(find_unused_o2dlm_objects({{1, LockObjectDump(first)}, {2, LockObjectDump(second)}}));
}

MATCHER_P(IsOneOfKind, kind, "") {
  return arg.size() == 1 && arg.front().starts_with(kind);
}

TEST(O2dlmObjects, LocksOfOpenFilesAreInUse) {
  const std::string master = domain(1, 1, resource("2 ", {2})), holder = domain(2, 1, resource("", {2}));
  EXPECT_THAT(in_o2dlm(master, holder + ocfs2_locks("S0\nM1", 2)), IsEmpty());
  EXPECT_THAT(
      in_o2dlm(master, holder + ocfs2_locks("S0", 1)),
      ElementsAre(
          "lock that the file system has dropped: M1 on node2 (master node1, state 0x0, references [])"));
  EXPECT_THAT(in_o2dlm(master, holder), IsEmpty()) << "a domain of dlmfs";
  EXPECT_THAT(in_o2dlm(master, holder + ocfs2_locks("S0\nS1", 1)), IsEmpty()) << "a list with gaps";
}

TEST(O2dlmObjects, EachKindOfUnusedResourceIsNamed) {
  const std::string empty = domain(2, 0, "");
  const auto on_master = [&](const std::string& text) { return in_o2dlm(domain(1, 1, text), empty); };
  EXPECT_THAT(on_master(resource("", {2})), IsOneOfKind("stale copy of another node's lock"));
  EXPECT_THAT(on_master(resource("2 ", {1})), IsOneOfKind("reference of a node that lacks the resource"));
  EXPECT_THAT(on_master(resource("", {1}, 0, 1)), IsOneOfKind("inflight reference"));
  EXPECT_THAT(on_master(resource("", {}, 1)), IsOneOfKind("resource stuck on the purge list"));
  EXPECT_THAT(on_master(resource("", {})), IsOneOfKind("unused resource not on the purge list"));
  EXPECT_THAT(in_o2dlm(domain(1, 1, resource("2 ", {})), domain(2, 1, resource("", {}))),
              IsOneOfKind("unused resource not on the purge list: M1 on node2"));
}

TEST(O2dlmObjects, CountersRevealUnlistedObjects) {
  const std::string empty = domain(2, 0, "");
  EXPECT_THAT(in_o2dlm(domain(1, 2, ""), empty), ElementsAre("purged resource not freed: node1 has 2"));
  EXPECT_THAT(in_o2dlm(domain(1, 0, "", 1) + "== mle D\nDumping\nM1\tBLK\tmas=255\tnew=255\n", empty),
              ElementsAre("master list entry left: type BLK for M1 on node1 (1 in all)"));
  EXPECT_THAT(in_o2dlm(domain(1, 1, resource("", {1})) + "== slab o2dlm_lock\n3 N0=3\n", empty),
              ElementsAre("lost o2dlm_lock: node1 has allocated 3, but its lock manager lists 1"));
}

TEST(O2dlmObjects, IncompleteDumpsAreInconclusive) {
  EXPECT_THAT(in_o2dlm(domain(1, 1, resource("", {})), ""),
              ElementsAre("the members of a domain are changing"));
  EXPECT_THAT(in_o2dlm(domain(1, 1, resource("2 ", std::vector<int>(120, 2))), domain(2, 0, "")),
              ElementsAre("a resource has more locks than debugfs shows"));
}

std::string lockspace(const std::string& active, const std::string& inactive = "") {
  return fmt::format(
      "== recovery D\n55\n== dlm D\nrsb ptr nodeid first_lkid flags\n{}== toss D\nrsb ptr nodeid master_nodeid\n{}",
      active, inactive);
}

std::vector<std::string> in_dlm(const std::string& first, const std::string& second = lockspace("")) {
  return texts_of(find_unused_dlm_objects({{1, LockObjectDump(first)}, {2, LockObjectDump(second)}}));
}

constexpr const char* kGlockRsb = "rsb 00000000c0ffee00 0 0 0 0 0 0 24 str        2            805c\n";
constexpr const char* kOwnLkb = "lkb 7 1 3 90 0 0 0 2 3 -1 0 0 0 0 1 0\n";
constexpr const char* kMasterCopy = "lkb 3 2 7 90 0 0 10000 2 3 -1 0 0 0 0 1 0\n";

TEST(DlmObjects, LocksAreComparedWithGlocksAndWithTheirMaster) {
  const std::string master = lockspace(std::string(kGlockRsb) + kMasterCopy),
                    holder = lockspace(std::string(kGlockRsb) + kOwnLkb);
  EXPECT_THAT(in_dlm(master, holder + "== gfs2 D\nG:  s:SH n:2/805c f:\n"), IsEmpty());
  EXPECT_THAT(in_dlm(master, holder + "== gfs2 D\nG:  s:SH n:5/805c f:\n"),
              ElementsAre("lock that the file system has dropped: 2/805c on node2"));
  EXPECT_THAT(in_dlm(master), IsOneOfKind("stale copy of another node's lock"));
  EXPECT_THAT(in_dlm(lockspace(kGlockRsb)), IsOneOfKind("active rsb without locks"));
}

TEST(DlmObjects, DentryLocksHaveTheNameThatOcfs2Prints) {
  const std::string holder = lockspace(
      std::string(
          "rsb 00000000c0ffee00 0 0 0 0 0 0 31 hex 4e 30 30 30 30 30 30 30 30 30 30 30 30 30 30 34 31 00 "
          "00 00 00 00 00 01 02 0a 00 00 00 00 00\n") +
      kOwnLkb);
  EXPECT_THAT(in_dlm(holder + ocfs2_locks("N00000000000000410001020a", 1)), IsEmpty());
  EXPECT_THAT(in_dlm(holder + ocfs2_locks("S0", 1)), IsOneOfKind("lock that the file system has dropped"));
}

TEST(DlmObjects, OnlyDirectoryRecordsOfLiveResourcesStayInactive) {
  const std::string record = lockspace("", "rsb 00000000c0ffee00 2 2 1 1 0 0 2 str M1\n");
  EXPECT_THAT(in_dlm(record, lockspace(std::string("rsb 00000000c0ffee00 0 0 0 0 0 0 2 str M1\n") + kOwnLkb)),
              IsEmpty());
  EXPECT_THAT(in_dlm(record), ElementsAre("directory record without a master: M1 on node1"));
  EXPECT_THAT(in_dlm(lockspace("", "rsb 00000000c0ffee00 0 1 1 1 77 0 2 str M1\n")),
              ElementsAre("inactive rsb not freed: M1 on node1"));
}

TEST(DlmObjects, WaitersAndCallbacksMustEnd) {
  EXPECT_THAT(in_dlm(lockspace("") + "== waiters D\n7 1 2 M1\n"), IsOneOfKind("request without a reply"));
  EXPECT_THAT(in_dlm(lockspace("") + "== slab dlm_cb\n2 N0=2\n"), IsOneOfKind("lost dlm_cb"));
  EXPECT_THAT(in_dlm(std::string("== recovery D\n1\n== dlm D\n") + kGlockRsb),
              ElementsAre("a lockspace is in recovery"));
}

struct LeakTracking : testing::Test {
  LeakTracker tracker;
  TimePoint now = Clock::now();

  void see(const std::vector<std::string>& keys, int times, Duration period = 12s) {
    UnusedLockObjects dump;
    for (const std::string& key : keys) dump.add(key, "kind", key);
    for (int i = 0; i < times; ++i) tracker.add(dump, now += period);
  }
};

TEST_F(LeakTracking, AnObjectLeaksAfterAMinuteAndSixDumps) {
  see({"a", "b"}, 5);
  EXPECT_FALSE(tracker.has_verdict());
  EXPECT_THAT(tracker.leaks(), IsEmpty());
  see({"a", "b"}, 1);
  EXPECT_TRUE(tracker.has_verdict());
  EXPECT_THAT(tracker.leaks(), ElementsAre(LockProblem{"kind", "a\nand 1 more"}));
}

TEST_F(LeakTracking, NeitherTimeNorDumpsAloneProveALeak) {
  see({"a"}, 2, 10min);
  EXPECT_THAT(tracker.leaks(), IsEmpty());
  see({"b"}, 20, 1s);
  EXPECT_THAT(tracker.leaks(), IsEmpty());
}

TEST_F(LeakTracking, ADumpWithoutTheObjectClearsIt) {
  see({"a"}, 5);
  see({}, 1);
  EXPECT_TRUE(tracker.has_verdict());
  see({"a"}, 5);
  EXPECT_THAT(tracker.leaks(), IsEmpty());
  tracker.add({.inconclusive_reason = "recovery"}, now);
  EXPECT_FALSE(tracker.has_verdict());
}

}  // namespace leak_audit_test
}  // namespace o2lab
