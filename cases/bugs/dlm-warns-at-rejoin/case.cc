// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, DlmWarnsAtRejoin, OnStack("dlm"), Nightly(),
    Guards("a node can leave a lockspace and join it again while dlm_controld is stopped on another node")) {
  const size_t before = lab.events().position();
  lab.signal(lab.node(3), "dlm_controld", "STOP");
  lab.stack().umount(lab.node(2));
  const auto mount = lab.stack().begin_mount(lab.node(2));
  lab.let_pass("the mount waits for node 3", 20s);
  lab.signal(lab.node(3), "dlm_controld", "CONT");
  mount->wait(Deadline::in(60s)).check();
  expect_writable(lab);
  // The case looks for the "shutdown stuck" message and not for the kernel WARNING, because the WARNING
  // appears only with a certain order of the DLM messages.
  const auto stuck = lab.events().since(before, line_of(0, "because shutdown stuck"));
  EXPECT_TRUE(stuck.empty()) << "node " << stuck.front().node << ": "
                             << stuck.front().fields.value("text", "");
}

}  // namespace
}  // namespace o2lab
