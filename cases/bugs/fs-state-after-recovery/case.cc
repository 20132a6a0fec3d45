// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

// The oops leaves osb_lock held. Without a panic, further reports follow, which the symptom does not cover.
const CaseOption kPoisonFreedMemory = [](CaseSpec& spec) { spec.extra_cmdline = "slub_debug=P oops=panic"; };

LAB_CASE(Bug, FsStateAfterRecovery, Nightly(), Nodes(1), kPoisonFreedMemory,
         Guards("reading fs_state in debugfs during an umount does not access freed memory")) {
  Node& node = lab.node(1);
  const std::string file = "/sys/kernel/debug/ocfs2/" + lab.o2cb().uuid() + "/fs_state";
  // The case writes nothing before the umount, because the umount would then block on the journal first.
  node.sh("grep -q Recovery " + file);
  std::unique_ptr<RemoteProcess> leaving;
  {
    const Undo hung = lab.fault_disk(node, disk_hang().writes().but_heartbeat());
    leaving = node.start("umount -i /mnt");
    // These functions run between ocfs2_recovery_exit() and the removal of the debugfs files in
    // ocfs2_dismount_volume().
    lab.wait_until("the umount to release its slot", 60s, [&] {
      const std::string stack = node.run("cat /proc/$(pidof umount)/stack").out;
      return PredicateResult{stack.find("ocfs2_put_slot") != std::string::npos ||
                                 stack.find("ocfs2_sync_blockdev") != std::string::npos,
                             stack};
    });
    node.run("cat " + file);
  }
  leaving->wait(Deadline::in(60s)).check();
}

}  // namespace
}  // namespace o2lab
