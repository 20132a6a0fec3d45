// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, RecoveryOfAMountedSlot, Nightly(), Nodes(2),
    Guards(
        "recovery skips the slot of a dead node that has already mounted again, and the other node keeps working")) {
  const auto dying = lab.append(lab.node(2), "/mnt/log2");
  const auto writer = lab.append(lab.node(1), "/mnt/log1");
  dying->wait_for(10, 60s);
  lab.kill(lab.node(2));
  lab.restart(lab.node(2));
  lab.o2cb().mount(lab.node(2));
  lab.step("node 2 is back");
  // With late-recovery.patch node 1 begins its recovery up to ninety seconds late.
  writer->wait_for(10, 90s + lab.topology().dead_latest() + 30s);
  writer->stop();
  lab.check_appended(lab.node(2), *writer);
  lab.check_appended(lab.node(1), *dying);
}

}  // namespace
}  // namespace o2lab
