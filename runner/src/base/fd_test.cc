// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/fd.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"

namespace o2lab {
namespace fd_test {

class Output : public testing::Test {
 protected:
  const TemporaryDir dir_{testing::TempDir()};
  const fs::path file_ = dir_.path() / "file", other_ = dir_.path() / "file.new";
};

TEST_F(Output, FollowsADanglingSymlink) {
  fs::create_symlink(other_, file_);
  for (const char* text : {"the first", "second"}) {
    write_output(file_, text);
    EXPECT_TRUE(fs::is_symlink(file_));
    EXPECT_EQ(read_file(other_), text);
  }
}

TEST_F(Output, WritesToAFifo) {
  ASSERT_EQ(::mkfifo(file_.c_str(), 0600), 0);
  const UniqueFd reader(::open(file_.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  write_output(file_, "text");
  char got[8] = "";
  EXPECT_EQ(::read(reader.get(), got, sizeof got), 4);
  EXPECT_TRUE(fs::is_fifo(file_));
}

TEST_F(Output, DoesNotReplaceADevice) {
  if (::mknod(file_.c_str(), S_IFCHR | 0600, makedev(1, 3)) != 0 ||
      !UniqueFd(::open(file_.c_str(), O_WRONLY | O_CLOEXEC)))
    GTEST_SKIP() << "no null device can be made here";
  write_output(file_, "text");
  EXPECT_TRUE(fs::is_character_file(file_));
}

TEST_F(Output, KeepsModeAndHardLinks) {
  write_file(file_, "private", 0600);
  fs::create_hard_link(file_, other_);
  write_output(file_, "text");
  EXPECT_EQ(read_file(other_), "text");
  EXPECT_EQ(fs::status(file_).permissions(), fs::perms::owner_read | fs::perms::owner_write);
}

TEST_F(Output, TouchesNoOtherFile) {
  write_file(other_, "mine");
  write_output(file_, "text");
  EXPECT_EQ(read_file(other_), "mine");
  write_file(dir_.path() / "latest", "mine");
  update_latest_run_link(dir_.path(), "run");
  EXPECT_EQ(read_file(dir_.path() / "latest"), "mine");
}

TEST_F(Output, FailedWriteLeavesNoFile) {
  fs::create_directory(file_);
  EXPECT_THROW(write_output(file_, "text"), Error);
  EXPECT_THROW(write_file(file_, "text"), Error);
  EXPECT_EQ(std::distance(fs::directory_iterator(dir_.path()), {}), 1);
}

}  // namespace fd_test
}  // namespace o2lab
