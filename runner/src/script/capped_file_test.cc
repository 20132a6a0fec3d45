// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/capped_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace capped_file_test {

TEST(CappedFile, ReadsEachLineOnceAndKeepsBothEnds) {
  const TemporaryDir dir(testing::TempDir());
  const fs::path path = dir.path() / "log";
  CappedFile file(path, 6);
  std::vector<std::string> lines;
  const auto append = [&](const std::string& text) {
    std::ofstream(path, std::ios::app) << text;
    file.punch_hole_between_head_and_tail(
        file.read_new_lines([&](std::string_view line) { lines.emplace_back(line); }));
  };
  append("first\nsec");
  append("ond\n" + std::string(100000, 'x'));
  append("\nfinal\n");
  EXPECT_THAT(lines,
              testing::ElementsAre("first", "second", std::string(CappedFile::kMaxLineBytes, 'x'), "final"));
  EXPECT_EQ(file.read(0, file.size(), 3), "al\n");
  file.shrink_to_head_and_tail();
  EXPECT_EQ(read_file(path), "first\n\n[o2lab: 100008 bytes omitted]\nfinal\n");
}

}  // namespace capped_file_test
}  // namespace o2lab
