// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, ConversionsWithoutAMaster, OnStack("dlm"), OnFileSystem("gfs2"), WithoutUmount(), Nightly(),
    Guards(
        "a file can be written after two nodes have begun direct reads of it while its lock's master was dead")) {
  // The first node that requests a lock becomes its master.
  lab.node(3).sh("head -c 64k /dev/zero >/mnt/file && sync");
  // A buffered read takes the lock in mode PR, and a direct read converts it to mode CW.
  std::vector<std::unique_ptr<RemoteProcess>> readers;
  for (Node* node : lab.nodes({1, 2})) {
    const RemoteProcess& reader = *readers.emplace_back(node->start(
        "cat /mnt/file >/dev/null && exec 9</mnt/file && echo open && read go && dd iflag=direct bs=4k of=/dev/null status=none <&9"));
    lab.wait_until(node->name() + " to open the file", 30s, [&] {
      return PredicateResult{!reader.lines().empty(), "it has not"};
    });
  }
  lab.kill(lab.node(3));
  for (const auto& reader : readers) reader->write("\n");
  for (const auto& reader : readers) reader->wait(Deadline::in(recovery_latest(lab))).check();
  for (Node* node : lab.survivors()) {
    const auto write = node->run("echo >>/mnt/file");
    // The warning that identifies this bug can arrive after the error. A kernel report ends the case at once.
    if (!write.ok()) lab.let_pass("for a kernel report about the failed write", 10s);
    write.check();
  }
}

}  // namespace
}  // namespace o2lab
