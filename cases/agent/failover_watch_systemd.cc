// SPDX-License-Identifier: GPL-2.0-or-later
// A case that runs `o2member watch` as a systemd service, with the unit file and the fstab line from
// images/agent.
#include <gtest/gtest.h>

#include "stack/o2cb_script.h"
#include "watch_case.h"

namespace o2lab {
namespace failover_watch_systemd_cases {

/// The timeout before a lost node is fenced. It is long enough for systemd to restart `o2member watch`.
constexpr MemberWatch::Timeouts kTimeouts{.lost = 20s};
constexpr Duration kBootTimeout = 120s;

/// Replaces init by systemd on a node that runs neither corosync nor `o2member watch`. systemd then starts
/// both as services and mounts the volume from fstab.
void boot_systemd(Lab& lab, Node& node, const MemberWatch& watch) {
  using stack_config::write_file_command;
  const std::string target = "[Unit]\nRequires=basic.target\nWants=o2member-watch.service remote-fs.target";
  // systemd waits only for devices that udev knows, and udev does not know the lab's device names.
  const std::string volume = fmt::format(
      "echo \"$(readlink -f {}) {} ocfs2 _netdev,nofail,x-systemd.after=o2member-watch.service 0 0\"",
      o2cb_script::device(0), o2cb_script::mount_point(0));
  node.sh("set -e\n" + write_file_command("/etc/default/o2member-watch", "OPTIONS=" + watch.options(node)) +
          volume + " >/etc/fstab\n" + write_file_command("/etc/systemd/system/default.target", target) +
          // Without a machine ID systemd asks questions on the console.
          write_file_command("/etc/machine-id", std::string(32, '1')) + "kill -HUP 1");
  std::string state;
  lab.wait_until("systemd to start all services on " + node.name(), kBootTimeout, [&] {
    state = node.run("systemctl is-system-running", 30s).out;
    return PredicateResult{state == "running\n" || state == "degraded\n",
                           state + node.run("systemctl list-jobs").out};
  });
  if (state != "running\n")
    fail(ErrorKind::check, "{}: systemd is degraded: {}", node.name(),
         node.run("systemctl --failed --no-legend").out);
}

LAB_CASE(
    FailoverWatch, AsAServiceItIsStartedAgainAndEndsAfterTheVolume, OnTopology("stack-three-node"),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "systemd starts o2member watch before the mount, restarts it without a fence, and unmounts the volume before stopping it at shutdown")) {
  WatchedCluster cluster(lab, kTimeouts);
  MemberWatch& watch = cluster.watch();
  Node& third = lab.node(3);
  const size_t before = lab.events().position();
  lab.step("node 3 leaves, and rejoins under systemd");
  lab.o2cb().umount(third);
  watch.leave(third);
  watch.corosync().stop(third);
  boot_systemd(lab, third, watch);
  cluster.wait_members({1, 2, 3});
  const auto writer = lab.append(third, "/mnt/log3");
  writer->wait_for(10, 120s);

  lab.signal(third, "o2member", "KILL");
  lab.wait_until("systemd to restart the watch", kTimeouts.lost, [&] {
    const std::string seen = third.run("systemctl show -p NRestarts -p ActiveState o2member-watch").out;
    return PredicateResult{seen == "NRestarts=1\nActiveState=active\n", seen};
  });
  lab.let_pass("time for a fence of the missing node", kTimeouts.lost + 10s);
  writer->wait_for(10, 120s);
  writer->stop();

  lab.step("shut down node 3");
  auto down = lab.expect_fence(third, Cause::guest_power_off, within(kBootTimeout));
  const auto poweroff = third.start("systemctl poweroff");
  down.wait();
  cluster.wait_members({1, 2});
  lab.check_appended(lab.node(1), *writer);
  expect_nobody_fenced(lab, before);
  EXPECT_TRUE(lab.events().since(before, line_of(0, "Begin replay journal")).empty());
}

}  // namespace failover_watch_systemd_cases
}  // namespace o2lab
