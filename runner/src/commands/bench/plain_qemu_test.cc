// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/plain_qemu.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace plain_qemu_test {

TEST(BareCmdline, KeepsKernelParameters) {
  EXPECT_EQ(
      baseline_kernel_cmdline(
          "console=ttyS0 loglevel=5 o2lab.loglevel=7 panic=-1 root=/dev/vda rootfstype=erofs ro init=/sbin/o2lab-init o2lab.node=1 norandmaps rodata=on\n"),
      "console=ttyS0 loglevel=5 panic=-1 norandmaps rodata=on");
  EXPECT_EQ(baseline_kernel_cmdline(""), "");
}

}  // namespace plain_qemu_test
}  // namespace o2lab
