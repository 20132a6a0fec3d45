// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for DLM domains that are created through dlmfs (Documentation/filesystems/dlmfs.rst). In dlmfs, a
// directory is a domain and a file is a lock. The lock is held while the file is open, and the content of the
// file is the lock value block.
#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "caseapi/lab.h"

namespace o2lab {
namespace dlmfs_cases {

constexpr const char* kDlmfsRoot = "/dlm/";

/// Checks that dlmfs can be unloaded on the surviving nodes, once their domains are removed.
void umount_dlmfs(Lab& lab) {
  on_each(lab.survivors(), [](Node& node) { node.sh("umount /dlm && modprobe -r ocfs2_dlmfs"); });
}

std::string join_dlm_domain(Lab& lab, int node, const std::string& domain) {
  return lab.calls(lab.node(node)).mkdir(kDlmfsRoot + domain);
}

/// Removes the lock file, if any, and the domain directory.
std::string leave_dlm_domain(Lab& lab, int node, const std::string& domain) {
  lab.node(node).sh(fmt::format("rm -f {}{}/lock", kDlmfsRoot, domain));
  return lab.calls(lab.node(node)).rmdir(kDlmfsRoot + domain);
}

void join_domain_on_all_nodes(Lab& lab, const std::string& domain) {
  for (Node* node : lab.nodes())
    ASSERT_EQ(join_dlm_domain(lab, node->number(), domain), "ok") << node->name();
}

/// Returns the state of the domain's lock resource "lock" from debugfs on `node`. The result lists the mode
/// and node of each holder and waiter, such as "EX 1, waiting EX 2". It is "none" if the node does not know
/// the resource.
std::string lock_state(Node& node, const std::string& domain) {
  std::istringstream lines(
      node.sh(fmt::format("cat /sys/kernel/debug/o2dlm/{}/locking_state 2>/dev/null || true", domain)));
  std::vector<std::string> found;
  bool in_resource = false, known = false;
  for (std::string line; std::getline(lines, line);) {
    if (line.rfind("NAME:", 0) == 0) {
      in_resource = line == "NAME:lock";
      known |= in_resource;
    }
    int version = 0, list = 0, level = 0, wanted = 0, owner = 0;
    if (!in_resource ||
        std::sscanf(line.c_str(), "LOCK:%d,%d,%d,%d,%d,", &version, &list, &level, &wanted, &owner) != 5)
      continue;
    const int mode = list == 1 ? wanted : level;
    const std::string name = mode == 5 ? "EX" : mode == 3 ? "PR" : mode == 0 ? "NL" : std::to_string(mode);
    found.push_back(fmt::format("{}{} {}", list == 0 ? "" : "waiting ", name, owner));
  }
  std::sort(found.begin(), found.end());
  return known ? fmt::format("{}", fmt::join(found, ", ")) : "none";
}

void wait_for_lock_state(Lab& lab, int node, const std::string& domain, const std::string& wanted) {
  lab.hub().wait(
      fmt::format("node {} to see the lock of {} as {}", node, domain, wanted), Deadline::in(15s),
      [&] {
        const std::string now = lock_state(lab.node(node), domain);
        return PredicateResult{now == wanted, now};
      },
      200ms, WaitHub::Ask::polled);
}

/// Returns the members of the domain according to debugfs on `node`, such as "1 2".
std::string members(Node& node, const std::string& domain) {
  return node.sh(fmt::format(
      "sed -n 's/^Domain Map: *//p' /sys/kernel/debug/o2dlm/{}/dlm_state | tr -s ' ' | sed 's/ $//' | tr -d '\\n'",
      domain));
}

/// A process that requests the lock in exclusive mode, and holds it until drop() is called or the object is
/// destroyed.
class ExclusiveLockHolder {
 public:
  ExclusiveLockHolder(Lab& lab, int node, const std::string& domain)
      : lab_(lab),
        node_(node),
        process_(lab.node(node).start(
            fmt::format("exec bash -c 'exec 3<>{}{}/lock && echo held && read -r _; exec 3>&-; echo dropped'",
                        kDlmfsRoot, domain))) {}

  bool holds() const { return !process_->lines().empty(); }
  void wait_held(Duration limit) {
    lab_.wait_until(fmt::format("node {} to get the lock", node_), limit, [&] {
      return PredicateResult{holds(), "still waiting"};
    });
  }
  void drop() {
    process_->close_stdin();
    process_->wait(Deadline::in(15s));
    EXPECT_EQ(process_->lines().back().text, "dropped");
  }

 private:
  Lab& lab_;
  int node_;
  std::unique_ptr<RemoteProcess> process_;
};

/// Passes the lock and its value block from node 1 to node 2. Both nodes must be members of `domain`.
void hand_over_lock_between_nodes(Lab& lab, const std::string& domain) {
  lab.step("pass the lock of domain " + domain);
  ExclusiveLockHolder first(lab, 1, domain);
  first.wait_held(15s);
  EXPECT_EQ(lock_state(lab.node(1), domain), "EX 1");
  const CommandResult tried = lab.node(2).run(
      fmt::format("dd if=/dev/null of={}{}/lock oflag=nonblock conv=notrunc", kDlmfsRoot, domain));
  EXPECT_NE(tried.err.find("Text file busy"), std::string::npos) << tried.out << tried.err;
  ExclusiveLockHolder second(lab, 2, domain);
  wait_for_lock_state(lab, 1, domain, "EX 1, waiting EX 2");
  EXPECT_FALSE(second.holds());
  first.drop();
  second.wait_held(15s);
  EXPECT_EQ(lock_state(lab.node(2), domain), "EX 2");
  second.drop();
  const std::string file = fmt::format("{}{}/lock", kDlmfsRoot, domain);
  EXPECT_EQ(lab.calls(lab.node(2)).write(file, "from node2"), "ok");
  EXPECT_EQ(lab.node(1).sh("head -c 10 " + file), "from node2");
}

LAB_CASE(
    Dlmfs, LockGoesFromNodeToNode, OnStack("o2cb"), Nightly(), Nodes(2), Until(Ready::heartbeat),
    Guards(
        "with disk heartbeat, a dlmfs lock excludes the other node and passes to it with its value once released")) {
  join_domain_on_all_nodes(lab, "free");
  for (Node* node : lab.nodes()) EXPECT_EQ(members(*node, "free"), "1 2") << node->name();
  hand_over_lock_between_nodes(lab, "free");
  lab.step("node 2 leaves");
  EXPECT_EQ(leave_dlm_domain(lab, 2, "free"), "ok");
  EXPECT_EQ(members(lab.node(1), "free"), "1");
  EXPECT_EQ(leave_dlm_domain(lab, 1, "free"), "ok");
  for (Node* node : lab.nodes()) EXPECT_EQ(lab.calls(*node).list("/sys/kernel/debug/o2dlm"), "");
  umount_dlmfs(lab);
}

/// Makes node 1 wait for a lock that node 2 holds. `kill_holder` kills node 2, and node 1 must then get the
/// lock.
void expect_lock_granted_after_holder_dies(Lab& lab, const std::string& domain,
                                           const std::function<void()>& kill_holder, Duration limit) {
  ExclusiveLockHolder dying(lab, 2, domain);
  dying.wait_held(15s);
  ExclusiveLockHolder waiter(lab, 1, domain);
  // Node 1 sees the holder in addition to itself only if node 1 is the master of the lock.
  lab.hub().wait(
      "node 1 to wait for the lock", Deadline::in(15s),
      [&] {
        const std::string now = lock_state(lab.node(1), domain);
        return PredicateResult{now == "waiting EX 1" || now == "EX 2, waiting EX 1", now};
      },
      200ms, WaitHub::Ask::polled);
  kill_holder();
  waiter.wait_held(limit);
  EXPECT_EQ(members(lab.node(1), domain), "1");
  EXPECT_EQ(lock_state(lab.node(1), domain), "EX 1");
  waiter.drop();
}

LAB_CASE(
    Dlmfs, LockOfADeadNodeIsRecovered, OnStack("o2cb"), Nightly(), Nodes(2), Until(Ready::heartbeat),
    Guards("with disk heartbeat, a dlmfs lock held by a node that dies is granted to the waiting node")) {
  join_domain_on_all_nodes(lab, "free");
  expect_lock_granted_after_holder_dies(
      lab, "free", [&] { lab.kill(lab.node(2)); }, lab.topology().dead_latest() + 30s);
  EXPECT_EQ(leave_dlm_domain(lab, 1, "free"), "ok");
  umount_dlmfs(lab);
}

/// Creates the heartbeat region on every member and links all members in it. Each node links itself last.
void create_region_with_members(Lab& lab, const std::string& name, const NodeSet& members) {
  for (Node* node : lab.nodes(members)) {
    UserRegion region = lab.region(*node, name);
    ASSERT_EQ(region.make(), "ok");
    for (const int number : members)
      if (number != node->number()) {
        ASSERT_EQ(region.link(number).substr(0, 2), "ok");
      }
    ASSERT_EQ(region.link(node->number()).substr(0, 2), "ok");
  }
  lab.o2cb().wait_connected(lab.nodes(members), members, Deadline::in(lab.topology().idle_timeout + 10s));
}

std::string read_region_pinned_flag(Lab& lab, int node, const std::string& region) {
  return lab.node(node).sh(fmt::format("cat /sys/kernel/debug/o2hb/{}/pinned", region));
}

LAB_CASE(
    Dlmfs, DomainWithoutARegionGoesByAllRegions, Nightly(), Nodes(2), Until(Ready::o2cb), UserMode(),
    Part("10"),
    Guards(
        "in user mode, a dlmfs domain without a region of its name admits members of any region and recovers nodes that lose their last link")) {
  EXPECT_EQ(join_dlm_domain(lab, 1, "free"), "EINVAL") << "node 1 is in no region";
  create_region_with_members(lab, "A", {1, 2});
  join_domain_on_all_nodes(lab, "free");
  for (Node* node : lab.nodes()) EXPECT_EQ(members(*node, "free"), "1 2") << node->name();
  EXPECT_EQ(read_region_pinned_flag(lab, 1, "A"), "0\n");
  hand_over_lock_between_nodes(lab, "free");
  for (Node* node : lab.nodes()) node->sh("rm /dlm/free/lock");
  expect_lock_granted_after_holder_dies(
      lab, "free",
      [&] {
        lab.kill(lab.node(2));
        EXPECT_EQ(lab.region(lab.node(1), "A").unlink(2), "ok, A 2 down, global 2 down");
      },
      30s);
  EXPECT_EQ(leave_dlm_domain(lab, 1, "free"), "ok");
  umount_dlmfs(lab);
}

LAB_CASE(
    Dlmfs, DomainOfARegionHasItsMembers, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "in user mode, a dlmfs domain named after a region admits only members of that region and pins it")) {
  create_region_with_members(lab, "A", {1, 2});
  Node& node = lab.node(1);
  UserRegion b = lab.region(node, "B");
  ASSERT_EQ(b.make(), "ok");
  EXPECT_EQ(join_dlm_domain(lab, 1, "B"), "EINVAL") << "node 1 is not in region B";
  EXPECT_EQ(read_region_pinned_flag(lab, 1, "B"), "0\n");
  ASSERT_EQ(b.link(1), "ok, B 1 up");
  lab.step("two domains with different members");
  join_domain_on_all_nodes(lab, "A");
  ASSERT_EQ(join_dlm_domain(lab, 1, "B"), "ok");
  EXPECT_EQ(members(node, "A"), "1 2");
  EXPECT_EQ(members(node, "B"), "1");
  for (const char* name : {"A", "B"}) {
    EXPECT_EQ(read_region_pinned_flag(lab, 1, name), "1\n") << name;
    EXPECT_EQ(lab.region(node, name).remove(), "EBUSY") << name;
  }
  hand_over_lock_between_nodes(lab, "A");
  lab.step("leave both domains, which unpins their regions");
  EXPECT_EQ(leave_dlm_domain(lab, 1, "B"), "ok");
  EXPECT_EQ(read_region_pinned_flag(lab, 1, "A"), "1\n");
  for (const int number : {1, 2}) EXPECT_EQ(leave_dlm_domain(lab, number, "A"), "ok");
  for (const char* name : {"A", "B"}) EXPECT_EQ(read_region_pinned_flag(lab, 1, name), "0\n") << name;
  EXPECT_EQ(b.unlink(1), "ok, B 1 down") << "no domain uses it, so no fence";
  EXPECT_EQ(b.remove(), "ok");
  umount_dlmfs(lab);
}

/// Makes both nodes members of region A and of `domain`. Node 2 then takes a lock and removes its own
/// membership link, which must fence node 2.
void remove_own_membership_link(Lab& lab, const std::string& domain) {
  create_region_with_members(lab, "A", {1, 2});
  join_domain_on_all_nodes(lab, domain);
  expect_lock_granted_after_holder_dies(
      lab, domain,
      [&] {
        auto fence = lab.expect_fence(lab.node(2), Cause::own_link, within(10s));
        const auto rm = lab.node(2).start("o2work call rm " + lab.region(lab.node(2), "A").path("node2"));
        fence.wait();
        EXPECT_EQ(lab.region(lab.node(1), "A").unlink(2), "ok, A 2 down, global 2 down");
      },
      30s);
  EXPECT_EQ(leave_dlm_domain(lab, 1, domain), "ok");
  umount_dlmfs(lab);
}

LAB_CASE(
    Dlmfs, OwnLinkRemovedUnderADomainFences, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "removing a node's own link from a region used only by a dlmfs domain fences the node, and its lock is recovered")) {
  remove_own_membership_link(lab, "A");
}

LAB_CASE(
    Dlmfs, LastOwnLinkRemovedUnderAFreeDomainFences, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "a node in a dlmfs domain without a region of its name fences itself when its last own link is removed")) {
  remove_own_membership_link(lab, "free");
}

}  // namespace dlmfs_cases
}  // namespace o2lab
