// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/resume.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "cli/gtest_flags.h"

namespace o2lab {
namespace resume_test {

TEST(Resume, RestoresTheOriginalGoogleTestFilterAndRepeatCount) {
  const TemporaryDir dir(testing::TempDir());
  RunRequest request;
  request.args = {"run"};
  request.working_dir = fs::current_path();
  request.shard = gtest_shard();
  request.gtest_selection = {"Fencing.*", 20};
  const Journal progress(dir.path(), request, RunResult());
  CommandLine line{"o2lab", {"run", "--resume", dir.path()}, {}, {}};
  // GoogleTest restores its flags after each test.
  restore_resumed_command_line(line);
  EXPECT_EQ(testing::GTEST_FLAG(filter), "Fencing.*");
  EXPECT_EQ(testing::GTEST_FLAG(repeat), 20);
}

}  // namespace resume_test
}  // namespace o2lab
