// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for files and locks that several nodes use while one node or all nodes die.
#include <gtest/gtest.h>

#include "comes_back.h"
#include "same_data.h"

namespace o2lab {
namespace file_recovery_cases {

LAB_CASE(
    FileRecovery, LastChangesToSharedFiles, AnyShape("reversed"),
    Guards(
        "the survivors see the last changes that a dead node made to shared files: size, content, hard links, permissions and owner")) {
  // The node that creates a file becomes the master of its lock, so one of these locks loses its master.
  for (Node* node : lab.nodes()) node->sh("echo begin >/mnt/of-$(hostname)");
  const std::string for_each_file = "cd /mnt; for f in of-node1 of-node2 of-node3; do ";
  for (Node* node : lab.nodes()) node->sh(for_each_file + "stat $f >&2; hostname >>$f; done");
  lab.node(3).sh(for_each_file + "ln $f second-$f; chmod 751 $f; chown 7:8 $f; seq 2000 >>$f; done; sync");
  lab.step("kill node 3");
  lab.kill(lab.node(3));
  const Duration limit = recovery_latest(lab) + 30s;
  expect_same_data(
      lab, lab.node(1).sh(for_each_file + "stat -c '%s %h %a %u:%g' $f; echo end >>$f; rm $f; done", limit),
      "8917 2 751 7:8\n8917 2 751 7:8\n8917 2 751 7:8\n", "what node 1 sees of the files");
  const std::string print_expected =
      "{ echo begin; echo node1; echo node2; echo node3; seq 2000; echo end; }";
  expect_same_data(
      lab,
      lab.node(2).sh(for_each_file + print_expected + " | cmp - second-$f && stat -c '%s %h' second-$f; done",
                     limit),
      "8921 1\n8921 1\n8921 1\n", "what node 2 sees of the files");
}

LAB_CASE(
    FileRecovery, AllNodesOffAndOneBack, AnyShape(), OnStack("o2cb"),
    Guards(
        "after a power cut of all nodes, the first node that mounts again sees everything that any node had synced")) {
  const auto writers = write_on_each(lab, 10);
  for (Node* node : lab.nodes())
    node->sh(
        "mkdir /mnt/$(hostname) && cd /mnt/$(hostname) && seq 20 | split -l 1 && mv xaa moved && ln xab linked && rm xac && sync");
  const std::string checksum_command =
      "cd /mnt; for n in node1 node2 node3; do cat $n/* | md5sum; ls $n | wc -l; done";
  const std::string before = lab.node(2).sh(checksum_command);
  lab.step("cut the power of all nodes");
  const size_t since = lab.events().position();
  lab.kill(lab.nodes());
  restart_and_mount(lab, 2);
  for (const int other : {1, 3}) wait_replayed(lab, other, since, 60s, 2);
  for (const auto& [node, writer] : writers) lab.check_appended(lab.node(2), *writer);
  expect_same_data(lab, lab.node(2).sh(checksum_command), before, "the files as node 2 sees them");
  restart_and_mount(lab, 1);
  expect_same_data(lab, lab.node(1).sh(checksum_command), before, "the files as node 1 sees them");
}

void kill_and_recover_same_peer(Lab& lab, int deaths) {
  std::string wanted;
  for (int incarnation = 1; incarnation <= deaths; ++incarnation) {
    if (incarnation > 1) restart_and_mount(lab, 2);
    // Node 1 does not read the files before the death, so the changes exist only in the journal of node 2.
    lab.node(2).sh(
        fmt::format("cd /mnt; seq {0}000 >life{0}; echo {0} >>lives; sync life{0} lives", incarnation));
    const size_t before = lab.events().position();
    lab.kill(lab.node(2));
    wait_replayed(lab, 2, before, recovery_latest(lab) + 30s);
    wanted += fmt::format("{}000\n", incarnation);
    expect_same_data(lab, lab.node(1).sh("cd /mnt; for n in $(cat lives); do tail -n 1 life$n; done"), wanted,
                     "the last line that node 2 wrote in each life");
  }
}

LAB_CASE(
    FileRecovery, SamePeerRecoversAgainAndAgain, AnyShape("reversed"), Nodes(2),
    Guards(
        "a node that recovers the same peer repeatedly replays the current content of its journal, not a cached copy")) {
  kill_and_recover_same_peer(lab, 2);
}

LAB_CASE(FileRecovery, SamePeerIsRecoveredThreeTimes, Nodes(2), Nightly(),
         Guards("a node that recovers the same peer three times loses no synced data of that peer")) {
  kill_and_recover_same_peer(lab, 3);
}

/// A process on a node that takes and releases an flock on a shared file. Lines on its stdin control it.
class FlockProcess {
 public:
  FlockProcess(Lab& lab, int node)
      : lab_(lab),
        node_(node),
        shell_(
            lab.node(node).start("exec 9<>/mnt/lock; while read how; do flock $how 9 && echo $how; done")) {}
  /// Requests a lock operation without waiting for it. `flag` is "-s", "-x" or "-u", as for flock(1).
  void request(const std::string& flag) {
    ++requests_;
    shell_->write(flag + "\n");
  }
  bool done() const { return shell_->lines().size() == requests_; }
  void wait_done(Duration limit) {
    lab_.wait_until(fmt::format("the flock of node {}", node_), limit, [&] {
      return PredicateResult{done(), "it waits"};
    });
  }

 private:
  Lab& lab_;
  const int node_;
  size_t requests_ = 0;
  std::unique_ptr<RemoteProcess> shell_;
};

LAB_CASE(
    FileRecovery, SharedLockWhoseMasterDies, AnyShape("sparse"),
    Guards(
        "a node keeps its shared flock when the lock's master dies, no node gets the lock exclusively before it is released, and the next holder sees unsynced data")) {
  // The first node that requests a lock becomes its master.
  lab.node(3).sh("echo old >/mnt/lock; flock /mnt/lock true");
  FlockProcess first(lab, 1), second(lab, 2), third(lab, 3);
  for (FlockProcess* locker : {&first, &second, &third}) {
    locker->request("-s");
    locker->wait_done(30s);
  }
  first.request("-x");
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  wait_replayed(lab, 3, before, recovery_latest(lab) + 30s);
  expect_writable(lab);
  EXPECT_FALSE(first.done()) << "node 1 has the lock for itself, node 2 shares it";
  second.request("-u");
  second.wait_done(30s);
  first.wait_done(30s);
  second.request("-s");
  lab.node(1).sh("echo new >/mnt/lock");
  EXPECT_FALSE(second.done()) << "node 2 shares the lock that node 1 has for itself";
  first.request("-s");
  second.wait_done(30s);
  first.wait_done(30s);
  expect_same_data(lab, lab.node(2).sh("cat /mnt/lock"), "new\n", "what the next holder reads");
}

}  // namespace file_recovery_cases
}  // namespace o2lab
