// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/watched_folder.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "base/files/temporary_dir.h"

namespace o2lab::watched_folder_test {

class Watched : public testing::Test {
 protected:
  std::string create_file(const std::string& name, Duration after = 0s) {
    const fs::path file = dir_.path() / name;
    write_file(file, "");
    fs::last_write_time(file, begin_ + after);
    return file;
  }
  std::vector<std::string> next(Duration after) { return folder_.next_untested_mails(begin_ + after); }

 private:
  /// Files whose name starts with "part" form a series of two patches.
  static Posting read(const std::vector<std::string>& files) {
    Posting out;
    const std::string name = fs::path(files.at(0)).filename();
    if (name == "reply") fail(ErrorKind::input, "no patch in it");
    if (name.starts_with("part")) out.posting = "series";
    if (name.starts_with("part") && files.size() < 2) out.missing = "one of 2";
    return out;
  }

  const TemporaryDir dir_{fs::temp_directory_path()};
  const fs::file_time_type begin_ = fs::file_time_type::clock::now();
  WatchedMailDirectory folder_{dir_.path(), read};
};

TEST_F(Watched, ReturnsEachMailOnceAfterItHasSettled) {
  const std::string mail = create_file("z mail"), reply = create_file("reply", 1s);
  create_file(".hidden");
  create_file("download.part");
  EXPECT_TRUE(next(1s).empty());
  EXPECT_EQ(next(5s), std::vector{mail});
  create_file("z mail.answer");
  EXPECT_EQ(next(5s), std::vector{reply});
  create_file("reply.answer");
  EXPECT_TRUE(next(5s).empty());
}

TEST_F(Watched, IncompleteSeriesWaitsUntilTheTimeout) {
  const std::string second = create_file("part2");
  EXPECT_TRUE(next(1min).empty());
  EXPECT_EQ(next(16min), std::vector{second});
  const std::string first = create_file("part1", 2min);
  EXPECT_EQ(next(3min), (std::vector{second, first}));
}

}  // namespace o2lab::watched_folder_test
