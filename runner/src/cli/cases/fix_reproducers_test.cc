// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/fix_reproducers.h"

#include <gmock/gmock.h>

namespace o2lab::fix_reproducers_test {

using testing::ElementsAre;

TEST(CheapReproducers, AreThoseOfTheChangedFileAndThenOfItsDirectory) {
  const std::vector<FixReproducer> all{{"Neighbour", {"fs/ocfs2/dlm/dlmlock.c"}, 1},
                                       {"Parent", {"fs/ocfs2/file.c"}, 1},
                                       {"Slow", {"fs/ocfs2/dlm/dlmast.c"}, 16},
                                       {"Same", {"fs/ocfs2/dlm/dlmast.c", "fs/ocfs2/super.c"}, 9}};
  EXPECT_THAT(choose_cheap_reproducers(all, {"fs/ocfs2/dlm/dlmast.c"}), ElementsAre("Same", "Neighbour"));
  EXPECT_THAT(choose_cheap_reproducers(all, {"mm/filemap.c"}), ElementsAre());
}

TEST(CheapReproducers, HaveALimitedTotal) {
  std::vector<FixReproducer> all;
  for (int seconds = 15; seconds > 0; --seconds)
    all.push_back({std::to_string(seconds), {"fs/dlm/lock.c"}, static_cast<double>(seconds)});
  EXPECT_EQ(choose_cheap_reproducers(all, {"fs/dlm/lock.c"}).back(), "12");
}

}  // namespace o2lab::fix_reproducers_test
