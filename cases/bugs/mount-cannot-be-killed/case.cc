// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(Bug, MountCannotBeKilled, OnStack("dlm"), Nightly(),
         Guards("a mount that waits for a stopped dlm_controld ends by SIGKILL")) {
  Node& node = lab.node(2);
  lab.stack().umount(node);
  lab.signal(node, "dlm_controld", "STOP");
  const size_t before = lab.events().position();
  const auto mount = lab.stack().begin_mount(node);
  lab.wait_event("the mount to wait", before, 60s, line_of(2, "joining the lockspace group"));
  const std::string waits = "grep -l do_uevent /proc/[0-9]*/stack 2>/dev/null | cut -d/ -f3";
  lab.let_pass("the mount waits", 2s);
  node.sh(fmt::format("kill -9 $({})", waits));
  lab.let_pass("time to end", 10s);
  const std::string left = node.sh(waits);
  lab.signal(node, "dlm_controld", "CONT");
  mount->wait(Deadline::in(60s));
  EXPECT_TRUE(left.empty()) << "the mount survives SIGKILL in do_uevent";
}

}  // namespace
}  // namespace o2lab
