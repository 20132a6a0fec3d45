// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/race_cases.h"

#include <gmock/gmock.h>

namespace o2lab::race_cases_test {

using testing::ElementsAre;
using testing::EndsWith;

TEST(RaceCases, RunWhereTheChangedLockManagerRuns) {
  const auto o2cb = EndsWith("Unlocks"), dlm = EndsWith("/dlm"), gfs2 = EndsWith("/dlm_gfs2");
  EXPECT_THAT(race_cases_for_changed_files({"fs/ocfs2/dlm/dlmast.c", "fs/ocfs2/dlm/dlmapi.h"}),
              ElementsAre(o2cb));
  EXPECT_THAT(race_cases_for_changed_files({"fs/ocfs2/dlmglue.c"}), ElementsAre(o2cb, dlm));
  EXPECT_THAT(race_cases_for_changed_files({"fs/dlm/lock.c"}), ElementsAre(dlm, gfs2));
  EXPECT_THAT(race_cases_for_changed_files({"mm/filemap.c", "fs/gfs2/glock.c"}), ElementsAre(gfs2));
  EXPECT_THAT(race_cases_for_changed_files({"fs/ocfs2/dlmfs/dlmfs.c", "fs/gfs2/log.c"}), ElementsAre());
}

}  // namespace o2lab::race_cases_test
