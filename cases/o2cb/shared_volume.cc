// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for properties of the whole volume while several nodes use it: quotas, online resize, and unique node
// numbers.
#include <gtest/gtest.h>

#include "fs/call_expectation.h"
#include "same_data.h"
#include "stack/file_systems.h"
#include "used_disk.h"

namespace o2lab {
namespace shared_volume_cases {

/// Writes a file as user 1001, who has a quota. Returns the error output of dd.
std::string write_as_user(Node& node, const std::string& file, int kib) {
  return node
      .run(fmt::format(
          "cd /mnt/users && setpriv --reuid 1001 --regid 1001 --clear-groups dd if=/dev/zero of={} bs=64k count={} conv=fsync status=none",
          file, kib / 64))
      .err;
}

LAB_CASE(
    SharedVolume, QuotasCountForAllNodes, Nodes(2), Until(Ready::o2cb),
    Guards(
        "all nodes agree on the total space that a user occupies, and no node lets the user exceed the limit")) {
  const FileSystemTraits& traits = file_system_of(lab.topology());
  mount_used_disk(lab, {.features = "usrquota,grpquota", .mount_options = "usrquota,grpquota"});
  if (traits.has("quotaon"))
    for (Node* node : lab.nodes()) node->sh("quotaon /mnt");
  const int metadata_kib = traits.has("counts-metadata") ? 64 : 0;  // at most, for inodes and indirect blocks
  lab.node(1).sh(
      fmt::format("mkdir -m 777 /mnt/users && setquota -u 1001 0 {} 0 0 /mnt", 4096 + metadata_kib));
  const auto wait_for_usage = [&](int kib) {
    for (Node* node : lab.nodes())
      // Each node publishes its usage through the global quota file periodically.
      lab.hub().wait(
          fmt::format("{} to count {} KiB for the user", node->name(), kib),
          Deadline::in(traits.quota_sync_period + 50s),
          [&] {
            const std::string seen = node->sh(
                fmt::format("echo getquota {} USRQUOTA 1001 | o2work syscalls", o2cb_script::device(0)));
            CallVariables unused;
            return PredicateResult{
                CallResult(seen)
                    .unmet({fmt::format("bytes>={}k", kib), fmt::format("bytes<={}k", kib + metadata_kib)},
                           unused)
                    .empty(),
                seen};
          },
          traits.quota_sync_period / 5, WaitHub::Ask::polled);
  };
  for (Node* node : lab.nodes()) EXPECT_EQ(write_as_user(*node, node->name(), 2048), "");
  wait_for_usage(4096);
  for (Node* node : lab.nodes())
    EXPECT_NE(write_as_user(*node, "more-" + node->name(), 64).find("quota exceeded"), std::string::npos)
        << node->name() << " lets a user exceed the limit";
  lab.node(2).sh("rm /mnt/users/node1");
  wait_for_usage(2048);
  EXPECT_EQ(write_as_user(lab.node(1), "again", 1024), "");
  wait_for_usage(3072);
}

LAB_CASE(
    SharedVolume, GrowsWhileNodesWrite, OnStack("o2cb"), Nodes(2), Until(Ready::o2cb),
    Guards(
        "a volume that is grown online has its new space on all nodes, and loses nothing that they write meanwhile")) {
  mount_used_disk(lab, {.mount_options = "localalloc=4"});
  const auto writers = write_on_each(lab, 5);
  // The allocation reaches into the last cluster group, which the resize extends.
  lab.node(2).sh("fallocate -l 100M /mnt/before");
  lab.node(1).sh(fmt::format("tunefs.ocfs2 -S {}", o2cb_script::device(0)), 120s);
  for (Node* node : lab.nodes()) {
    expect_same_data(lab, node->sh("stat -f -c %b /mnt"),
                     fmt::format("{}\n", lab.topology().disk_size / 4096),
                     "blocks of the volume on " + node->name());
    node->sh("fallocate -l 160M /mnt/$(hostname) && hostname >>/mnt/$(hostname)");
  }
  for (const auto& [node, writer] : writers) {
    writer->wait_for(5, 60s);
    writer->stop();
    lab.check_appended(lab.node(3 - node), *writer);
  }
}

LAB_CASE(
    SharedVolume, SecondServerWithOneNumberIsRefused, OnStack("o2cb"), Nodes(2), Until(Ready::o2cb),
    OnTopology("kernel-defaults"),
    Guards(
        "a clone of a server, with the same node number, cannot mount a volume that the original has mounted")) {
  Node& server = lab.node(1);
  Node& copy = lab.node(2);
  lab.o2cb().start_heartbeat_everywhere({&server});
  lab.o2cb().mount(server);
  const auto writer = lab.append(server, "/mnt/log");
  lab.o2cb().unconfigure({&copy});
  copy.sh(fmt::format("ip address add {}/32 dev lo", o2cb_script::address(1)));
  copy.sh(o2cb_script::configure(lab.topology(), 2, 1));
  // Offset the two heartbeats. If both nodes wrote at the same moment, one of them would always read back its
  // own block and miss the conflict.
  lab.wait_heartbeat_write(server);
  lab.let_pass("wait a quarter of a heartbeat period", 500ms);
  const size_t before = lab.events().position();
  if (copy.run(o2cb_script::mount(0), 120s).ok())
    lab.fail_with_data_corruption("two servers have mounted as node 1");
  lab.wait_event("the copy to say why", before, 10s, line_of(2, "Heartbeat generation mismatch"));
  writer->wait_for(10, 60s);
}

}  // namespace shared_volume_cases
}  // namespace o2lab
