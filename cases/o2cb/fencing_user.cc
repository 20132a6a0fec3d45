// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in user mode in which a node loses its own membership link while it has the volume mounted, and must
// fence itself.
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace fencing_user_cases {

/// Removes the node's own link and waits until the node is dead. The rm command never returns, because the
/// node fences itself during the call.
void remove_own_membership_link(Lab& lab, int number) {
  UserRegion region = lab.region(lab.node(number), lab.o2cb().uuid());
  const auto rm = lab.node(number).start("o2work call rm " + region.path(fmt::format("node{}", number)));
  lab.wait_until(fmt::format("node {} to fence itself", number), 30s, [&] {
    return PredicateResult{!lab.node(number).running(), "it is still running"};
  });
}

LAB_CASE(
    FencingUser, OwnLinkRemovedUnderAMountResets, AnyShape("reversed"), Nodes(2), UserMode(), Part("10"),
    Guards(
        "in user mode, removing the own link of a node with a mounted volume resets that node, and the other keeps working")) {
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(10, 60s);
  // The trace of a node dies with it, but its console does not.
  lab.node(2).sh("echo allow > /sys/fs/o2cb/logmask/HEARTBEAT");
  const size_t before = lab.events().position();
  auto fence = lab.expect_fence(lab.node(2), Cause::own_link, within(10s));
  remove_own_membership_link(lab, 2);
  fence.wait();
  EXPECT_EQ(lab.events().since(before, line_of(2, "Queue node DOWN event")).size(), 0u)
      << "a node that fences itself must not first report itself down";
  recover_in_user_mode(lab, 2);
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(
    FencingUser, OwnLinkRemovedUnderAMountPanics, Nodes(2), UserMode(), Part("10"),
    FenceBy(FenceMethod::panic),
    Guards(
        "in user mode with fence_method set to panic, removing the own link of a node with a mounted volume panics it")) {
  auto fence = lab.expect_fence(lab.node(2), Cause::own_link, within(10s));
  const size_t before = lab.events().position();
  remove_own_membership_link(lab, 2);
  fence.wait();
  lab.wait_event("the panic of the fence", before, 1s,
                 line_of(2, "Kernel panic - not syncing: *** ocfs2 is very sorry"));
  recover_in_user_mode(lab, 2);
}

LAB_CASE(
    FencingUser, OnlyTheRegionOfTheMountCounts, Nodes(1), UserMode(), Part("10"),
    Guards("in user mode, removing a node's own link from a region that no mount uses does not fence it")) {
  UserRegion other = lab.region(lab.node(1), "OTHER");
  EXPECT_EQ(other.make(), "ok");
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(other.link(1), "ok, OTHER 1 up");
    EXPECT_EQ(other.unlink(1), "ok, OTHER 1 down");
  }
  EXPECT_EQ(other.remove(), "ok");
  lab.node(1).sh("echo alive > /mnt/alive && sync /mnt/alive");
}

}  // namespace fencing_user_cases
}  // namespace o2lab
