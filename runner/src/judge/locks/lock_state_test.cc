// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/locks/lock_state.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include "base/files/temporary_dir.h"
#include "base/process/process.h"

namespace o2lab {
namespace lock_state_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;

TEST(LockState, AvoidsFilesThatCrashAHungNode) {
  EXPECT_THAT(lock_state_script(), HasSubstr("locking_state"));
  EXPECT_THAT(lock_state_script(), testing::Not(HasSubstr("fs_state")))
      << "it hits a NULL pointer during a hanging unmount without patch 0032";
}

TEST(LockState, BlockedFileDoesNotAffectOthers) {
  const TemporaryDir debugfs{testing::TempDir()};
  for (const char* dir : {"o2dlm/A", "o2net", "o2hb"}) fs::create_directories(debugfs.path() / dir);
  write_file(debugfs.path() / "o2dlm/A/locking_state", "a lock resource\n");
  write_file(debugfs.path() / "o2hb/livenodes", "1 2 3\n");
  // Nobody writes to this pipe, so its reader blocks.
  const fs::path blocks = debugfs.path() / "o2net/stats";
  ASSERT_EQ(::mkfifo(blocks.c_str(), 0600), 0);
  const std::string script = "TMPDIR=/tmp\n" + lock_state_script(debugfs.path().native());
  const ProgramResult out = run_program({"sh", "-c", script}, Deadline::in(30s));
  const UniqueFd release_reader(::open(blocks.c_str(), O_RDWR | O_CLOEXEC));
  EXPECT_TRUE(out.status.ok()) << out.out;
  EXPECT_THAT(out.out, HasSubstr("== o2dlm/A/locking_state\na lock resource\n"));
  EXPECT_THAT(out.out, HasSubstr("== o2hb/livenodes\n1 2 3\n"));
  EXPECT_THAT(blocked_reads(out.out), ElementsAre(Pair("o2net/stats", HasSubstr("no answer"))));
}

}  // namespace lock_state_test
}  // namespace o2lab
