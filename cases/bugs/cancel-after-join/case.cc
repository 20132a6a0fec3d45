// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, CancelAfterJoin, Nightly(), ReproOnly(), Volumes(2), Until(Ready::heartbeat), UserMode(),
    FromPart("10"),
    Guards(
        "a member that has already admitted a joining node receives no cancel message when another member refuses that node")) {
  for (Node* member : lab.nodes({1, 2})) lab.o2cb().mount(*member);
  const size_t before = lab.events().position();
  const auto mounting = lab.o2cb().begin_mount(lab.node(3));
  lab.wait_event("both members to agree", before, 30s, line_of(3, "The assert is late"));
  lab.region(lab.node(2), lab.o2cb().uuid()).unlink(3);
  EXPECT_FALSE(mounting->wait(Deadline::in(60s)).ok()) << "the mount succeeded";
  lab.o2cb().wait_domain(lab.nodes({1, 2}), {1, 2}, Deadline::in(30s));
}

}  // namespace
}  // namespace o2lab
