// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/cases_for_changes.h"

#include <gmock/gmock.h>

namespace o2lab::cases_for_changes_test {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(CasesForChanges, RunOnTheFileSystemsThatExecuteThePath) {
  EXPECT_THAT(cluster_stack_for_changed_files({"fs/ocfs2/dlm/dlmast.c", "mm/filemap.c"}).stacks, IsEmpty());
  EXPECT_THAT(cluster_stack_for_changed_files({"fs/gfs2/log.c", "fs/ocfs2/file.c"}).file_systems,
              ElementsAre("gfs2"));
  EXPECT_THAT(cluster_stack_for_changed_files({"fs/ocfs2/stack_user.c"}).file_systems, ElementsAre("ocfs2"));
  EXPECT_THAT(cluster_stack_for_changed_files({"fs/dlm/lock.c"}).file_systems, ElementsAre("gfs2", "ocfs2"));
}

TEST(RaceCases, RunWhereTheChangedCodeRuns) {
  const std::string o2cb, dlm = "/dlm", gfs2 = "/dlm_gfs2";
  EXPECT_THAT(race_variants_for_changed_files({"fs/ocfs2/dlm/dlmast.c", "fs/ocfs2/dlm/dlmapi.h"}),
              ElementsAre(o2cb));
  EXPECT_THAT(race_variants_for_changed_files({"fs/ocfs2/dlmglue.c"}), ElementsAre(o2cb, dlm));
  EXPECT_THAT(race_variants_for_changed_files({"fs/dlm/lock.c"}), ElementsAre(dlm, gfs2));
  EXPECT_THAT(race_variants_for_changed_files({"mm/filemap.c", "fs/gfs2/glock.c"}), ElementsAre(gfs2));
  EXPECT_THAT(race_variants_for_changed_files({"fs/ocfs2/journal.c", "fs/gfs2/log.c"}),
              ElementsAre(o2cb, gfs2));
  EXPECT_THAT(race_variants_for_changed_files({"fs/ocfs2/stack_user.c"}), ElementsAre(dlm));
  EXPECT_THAT(race_variants_for_changed_files({"mm/filemap.c"}), IsEmpty());
}

}  // namespace o2lab::cases_for_changes_test
