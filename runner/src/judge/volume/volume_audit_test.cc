// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "judge/audits/audit_table.h"

namespace o2lab {
namespace volume_audit_test {

using Outcome = AuditResult::Outcome;
using testing::ElementsAre;
using testing::HasSubstr;

struct VolumeAudit : testing::Test {
  CaseRecord record;
  EventLog events;
  WaitHub hub;
  TemporaryDir dir{fs::temp_directory_path()};
  AuditContext context{record, events, 0, &hub, nullptr, {}, dir.path(), dir.path()};

  AuditResult deleted_files(const char* file_system, std::vector<VolumeCheckResult> faults) {
    context.topology.file_system = file_system;
    context.topology.volumes = 1;
    context.fsck_results = std::move(faults);
    AuditResult result;
    std::ranges::find(all_audits(), std::string_view(kDeletedFilesAuditName), &Audit::name)
        ->run(context, result);
    return result;
  }
};

TEST_F(VolumeAudit, UnlinkedInodeOfGfs2IsExcusedOnlyAfterADeath) {
  const VolumeCheckResult unlinked{"", "an inode", {}};
  EXPECT_THAT(deleted_files("gfs2", {unlinked}).findings,
              ElementsAre("deleted files keep their space: an inode"));
  context.any_node_died = true;
  EXPECT_TRUE(deleted_files("gfs2", {unlinked}).findings.empty());
  EXPECT_EQ(deleted_files("gfs2", {unlinked}).outcome, Outcome::skip);
  EXPECT_EQ(deleted_files("gfs2", {VolumeCheckResult{}}).outcome, Outcome::pass);
  EXPECT_EQ(deleted_files("ocfs2", {unlinked}).findings.size(), 1U);
}

TEST_F(VolumeAudit, OrphanDirectoriesThatWereNotReadDoNotPass) {
  EXPECT_EQ(deleted_files("ocfs2", {VolumeCheckResult{}}).outcome, Outcome::pass);
  EXPECT_EQ(deleted_files("ocfs2", {VolumeCheckResult{"", "", {1}}}).outcome, Outcome::skip);
  EXPECT_EQ(deleted_files("ocfs2", {}).outcome, Outcome::skip);
}

TEST_F(VolumeAudit, UnlinkedBlockDoesNotHideLeakedBlocksOfGfs2) {
  const fs::path image = dir.path() / "gfs2.img";
  const ProgramResult made =
      run_program({"sh", "-ec",
                   "truncate -s 128M \"$0\"; mkfs.gfs2 -q -O -K -p lock_nolock -J 8 \"$0\"\n"
                   "gfs2_edit -p 30000 blockalloc 2 \"$0\"\n"
                   "for block in 30010 30011 30012; do gfs2_edit -p $block blockalloc 1 \"$0\"; done",
                   image.native()},
                  Deadline::in_host_time(60s));
  ASSERT_TRUE(made.status.ok()) << made.out;
  EXPECT_THAT(check_volume(image).damage, HasSubstr("4 blocks are leaked"));
}

}  // namespace volume_audit_test
}  // namespace o2lab
