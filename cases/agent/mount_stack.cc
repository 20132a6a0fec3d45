// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for mount(8) and umount(8) of a volume that Pacemaker manages. The manual page o2member(8) in
// images/agent describes these commands.
#include <gtest/gtest.h>

#include "judge/fence_order_audit.h"
#include "pacemaker_case.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace mount_stack_cases {

/// The timeout for mount and umount. Their helper programs give up after 600 s.
constexpr Duration kMountHelperTimeout = 660s;

constexpr const char* kManagedMountCommand = "mount -v -t o2member /dev/shared0 /mnt";

/// Pacemaker, set up so that the resources that `mount -t o2member` creates have timeouts long enough for a
/// busy host.
class PacemakerMountFixture : public PacemakerCase {
 public:
  explicit PacemakerMountFixture(Lab& lab) : PacemakerCase(lab), begun_(lab.events().position()) {
    on_each(lab.nodes(), [](Node& node) {
      node.sh(fmt::format(
          "mkdir -p /mnt /etc/o2member && sed 's/timeout=\"[0-9]*s\"/timeout=\"{}s\"/' /usr/share/o2member/volume.xml > /etc/o2member/volume.xml",
          Pacemaker::kNotifyTimeout / 1s));
    });
  }
  /// clone() and member() return the IDs of the Pacemaker clone that `mount -t o2member` creates, and of the
  /// resource inside that clone.
  std::string clone() { return "volume-" + lab_.o2cb().uuid(); }
  std::string member() { return clone() + "-member"; }

  /// Waits until the volume is mounted on exactly the nodes of `expected`. The other nodes must have neither
  /// a mount nor a heartbeat region.
  void wait_members(const NodeSet& expected) {
    lab_.o2cb().wait_domain(lab_.nodes(expected), expected, Deadline::in(kTransitionTimeout));
    pacemaker_.wait_started(member(), expected, kTransitionTimeout);
    for (Node* node : lab_.nodes()) {
      const bool is_member = expected.count(node->number()) > 0;
      EXPECT_EQ(is_member, mounted_on(*node)) << node->name();
      if (!is_member) {
        EXPECT_EQ(lab_.region(*node, lab_.o2cb().uuid()).remove(), "ENOENT") << node->name();
      }
    }
  }
  /// Returns the number of o2member resources in the cluster configuration.
  int resource_count() {
    const std::string xml = lab_.node(1).sh("cibadmin --query --scope resources", 120s);
    int count = 0;
    for (size_t at = 0; (at = xml.find("type=\"o2member\"", at)) != std::string::npos; ++at) ++count;
    return count;
  }
  /// Expects mount(8) or umount(8) to fail with exit status 32 and one line that contains `text`.
  void expect_refused(Node& node, const std::string& command, const std::string& text) {
    const CommandResult result = node.run(command, kMountHelperTimeout);
    EXPECT_EQ(result.exit_status, 32) << command;
    EXPECT_NE(result.err.find(text), std::string::npos) << command << ": " << result.err;
    EXPECT_EQ(std::count(result.err.begin(), result.err.end(), '\n'), 1) << command << ": " << result.err;
  }
  void expect_nobody_fenced() { o2lab::expect_nobody_fenced(lab_, begun_); }

 private:
  size_t begun_;
};

LAB_CASE(
    MountStack, WithoutPacemakerMountSaysWhatToDoInstead, OnTopology("stack-three-node"), Nodes(1),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "mount -t o2member fails when Pacemaker does not run, and names the command that works without it")) {
  const CommandResult result = lab.node(1).run("mkdir -p /mnt && " + std::string(kManagedMountCommand), 60s);
  EXPECT_EQ(result.exit_status, 32);
  EXPECT_NE(result.err.find("does not run here; mount -t ocfs2"), std::string::npos) << result.err;
}

LAB_CASE(
    MountStack, ByHandMountsHereAndNowhereElse, OnTopology("stack-three-node"), Until(Ready::pacemaker),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "mount -t o2member on two nodes creates one Pacemaker resource that runs on exactly these nodes, and umount affects one node only")) {
  PacemakerMountFixture manager(lab);
  lab.step("mount on nodes 1 and 2 at once");
  on_each(lab.nodes({1, 2}), [](Node& node) { node.sh(kManagedMountCommand, kMountHelperTimeout); });
  manager.wait_members({1, 2});
  EXPECT_EQ(manager.resource_count(), 1);
  const auto writer = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 120s);

  lab.step("umount on node 2 while a file is open");
  {
    const auto user = lab.lock(lab.node(2), "/mnt/lock");
    user->wait_granted(60s);
    manager.expect_refused(lab.node(2), "umount /mnt", "target is busy");
  }
  manager.wait_members({1, 2});
  manager.expect_refused(lab.node(2), "mkdir -p /mnt2 && mount -t o2member /dev/shared0 /mnt2",
                         " on /mnt, not on /mnt2");

  lab.step("umount on node 2");
  wait_for_workload_exit(lab, lab.node(2));
  lab.node(2).sh("umount -v /mnt", kMountHelperTimeout);
  EXPECT_FALSE(PacemakerMountFixture::mounted_on(lab.node(2)));
  EXPECT_EQ(lab.region(lab.node(2), lab.o2cb().uuid()).remove(), "ENOENT")
      << "umount returned before the resource was stopped";
  manager.wait_members({1});
  writer->wait_for(5, 120s);

  lab.step("mount on node 3");
  lab.node(3).sh(kManagedMountCommand, kMountHelperTimeout);
  manager.wait_members({1, 3});
  EXPECT_EQ(manager.resource_count(), 1);
  writer->wait_for(5, 120s);
  writer->stop();
  for (Node* node : lab.nodes({1, 3})) lab.check_appended(*node, *writer);
  manager.expect_nobody_fenced();
  manager.enter_maintenance_mode();
}

LAB_CASE(
    MountStack, WhatNeedsItGoesOnlyByForce, OnTopology("stack-three-node"), Until(Ready::pacemaker),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "umount refuses while a resource or another mount needs the volume, and umount -f stops these too, on that node only")) {
  PacemakerMountFixture manager(lab);
  const std::string clone = manager.clone();
  Node& first = lab.node(1);
  Node& second = lab.node(2);
  first.sh(kManagedMountCommand, kMountHelperTimeout);
  manager.wait_members({1});

  lab.step("a mount that fails on node 2");
  second.sh(
      "printf '#!/bin/sh\necho it is planted >&2\nexit 1\n' > /run/planted && chmod +x /run/planted && mount --bind /run/planted /sbin/mount.ocfs2");
  manager.expect_refused(second, "mount -t o2member /dev/shared0 /mnt", "it is planted");
  second.sh("umount /sbin/mount.ocfs2");
  manager.wait_members({1});
  second.sh(kManagedMountCommand, kMountHelperTimeout);
  manager.wait_members({1, 2});

  lab.step("a resource on node 2 that needs the volume");
  manager.pacemaker().add_resource(R"(<primitive id="user" class="ocf" provider="pacemaker" type="Dummy"/>)");
  const auto constrain = [&](const std::string& xml) {
    first.sh("cibadmin --create --scope constraints --xml-text '" + xml + "'", 120s);
  };
  constrain(fmt::format(R"(<rsc_order id="user-after" first="{}" then="user"/>)", clone));
  constrain(
      fmt::format(R"(<rsc_colocation id="user-with" rsc="user" with-rsc="{}" score="INFINITY"/>)", clone));
  constrain(R"(<rsc_location id="user-where" rsc="user" node="node2" score="INFINITY"/>)");
  manager.pacemaker().wait_started("user", {2}, PacemakerMountFixture::kTransitionTimeout);
  manager.expect_refused(second, "umount /mnt", "needed here by user");
  second.sh("mkdir -p /mnt/top && mount -t tmpfs top /mnt/top");
  manager.expect_refused(second, "umount /mnt", "mounted at /mnt/top");
  manager.wait_members({1, 2});
  second.sh("umount -f /mnt", kMountHelperTimeout);
  manager.wait_members({1});
  manager.pacemaker().wait_started("user", {1}, PacemakerMountFixture::kTransitionTimeout);

  manager.expect_nobody_fenced();
  manager.enter_maintenance_mode();
}

LAB_CASE(
    MountStack, UmountPastPacemakerIsMountedAgain, OnTopology("stack-three-node"), Until(Ready::pacemaker),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "after umount -i, which bypasses Pacemaker, the next monitor fails and Pacemaker mounts the volume again without fencing")) {
  PacemakerMountFixture manager(lab);
  Node& second = lab.node(2);
  on_each(lab.nodes({1, 2}), [](Node& node) { node.sh(kManagedMountCommand, kMountHelperTimeout); });
  manager.wait_members({1, 2});
  const auto writer = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 120s);
  const size_t before = lab.events().position();
  lab.step("umount -i on node 2");
  second.sh("umount -i /mnt", kMountHelperTimeout);
  lab.wait_event("node 2 to unmount", before, PacemakerMountFixture::kTransitionTimeout,
                 line_of(2, "ocfs2: Unmounting device"));
  lab.wait_event("node 2 to mount again", before, PacemakerMountFixture::kTransitionTimeout,
                 line_of(2, "ocfs2: Mounting device"));
  manager.wait_members({1, 2});
  const std::vector<std::string> failures = manager.pacemaker().view().failures;
  ASSERT_EQ(failures.size(), 1U);
  EXPECT_TRUE(failures[0].starts_with("node2 " + manager.member() + "_monitor_")) << failures[0];
  EXPECT_NE(failures[0].find("not running"), std::string::npos) << failures[0];
  writer->wait_for(5, 120s);
  writer->stop();
  lab.check_appended(second, *writer);
  EXPECT_TRUE(lab.events().since(before, line_of(0, "Begin replay journal")).empty());
  manager.expect_nobody_fenced();

  lab.step("umount through Pacemaker on node 2");
  wait_for_workload_exit(lab, second);
  second.sh("umount /mnt", kMountHelperTimeout);
  manager.wait_members({1});
  manager.expect_nobody_fenced();
  manager.enter_maintenance_mode();
}

}  // namespace mount_stack_cases
}  // namespace o2lab
