// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/artefacts.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace {

TEST(ConsoleTail, OmitsTheWarningsThatTheDumpOfTheLocksCauses) {
  std::string console = "[ 1.0] ocfs2: Begin replay journal\n";
  for (int i = 0; i < 100; ++i)
    console +=
        "[ 2.0] seq_file: buggy .next function lockres_seq_next [ocfs2_dlm] did not update position index\n";
  EXPECT_EQ(console_tail_of(console), "[ 1.0] ocfs2: Begin replay journal\n");
}

TEST(ConsoleTail, BeginsWithAWholeLine) {
  EXPECT_EQ(console_tail_of(std::string(5000, 'x') + "\nlast line"), "last line\n");
}

}  // namespace
}  // namespace o2lab
