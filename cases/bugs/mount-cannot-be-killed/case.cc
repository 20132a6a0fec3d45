// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(Bug, MountCannotBeKilled, OnStack("dlm"), Nightly(),
         Guards("SIGKILL terminates a mount that waits for a stopped dlm_controld")) {
  Node& node = lab.node(2);
  lab.stack().umount(node);
  lab.signal(node, "dlm_controld", "STOP");
  const size_t before = lab.events().position();
  const auto mount = lab.stack().begin_mount(node);
  lab.wait_event("the mount to wait", before, 60s, line_of(2, "joining the lockspace group"));
  const std::string list_blocked_pids = "grep -l do_uevent /proc/[0-9]*/stack 2>/dev/null | cut -d/ -f3";
  lab.let_pass("the mount waits", 2s);
  node.sh(fmt::format("kill -9 $({})", list_blocked_pids));
  lab.let_pass("time for the mount to exit", 10s);
  const std::string still_blocked = node.sh(list_blocked_pids);
  lab.signal(node, "dlm_controld", "CONT");
  mount->wait(Deadline::in(60s));
  EXPECT_TRUE(still_blocked.empty()) << "the mount survives SIGKILL in do_uevent";
}

}  // namespace
}  // namespace o2lab
