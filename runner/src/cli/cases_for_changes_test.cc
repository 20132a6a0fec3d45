// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases_for_changes.h"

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

}  // namespace o2lab::cases_for_changes_test
