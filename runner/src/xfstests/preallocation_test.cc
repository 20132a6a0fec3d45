// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/volume/preallocation.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace preallocation_test {

TEST(Preallocation, OnlyUnwrittenExtentsPastEofAreAccepted) {
  const std::string stat =
      "\tTree Depth: 0   Count: 243   Next Free Rec: 2\n"
      "\t## Offset        Clusters       Block#          Flags\n"
      "\t0  0             64             7681            0x0\n"
      "\t1  64            192            7745            0x1 Unwritten\n";
  EXPECT_TRUE(has_only_unwritten_extents_past_eof(stat, 128 * 4096, 12));
  EXPECT_TRUE(has_only_unwritten_extents_past_eof(stat, 63 * 4096 + 1, 12));
  EXPECT_FALSE(has_only_unwritten_extents_past_eof(stat, 63 * 4096, 12));
  EXPECT_FALSE(has_only_unwritten_extents_past_eof(stat, 256 * 4096, 12));
  EXPECT_FALSE(has_only_unwritten_extents_past_eof("stat: Bad magic number in inode", 0, 12));
}

}  // namespace preallocation_test
}  // namespace o2lab
