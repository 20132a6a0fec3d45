// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/file_systems.h"

#include <gmock/gmock.h>

#include "base/error.h"
#include "stack/stack.h"

namespace o2lab {
namespace file_systems_test {

TEST(FileSystemTable, HasARowForEveryFileSystemOfEveryStack) {
  for (const StackRow& stack : stacks())
    for (const std::string& name : stack.file_systems) EXPECT_EQ(file_system_named(name).name, name);
}

TEST(FileSystemTable, DefaultStackCanMountTheFileSystem) {
  for (const FileSystemTraits& row : all_file_systems())
    EXPECT_EQ(stack_error(row.default_stack.empty() ? Topology().stack : row.default_stack, row.name), "");
}

TEST(FileSystemTable, DefaultIsTheFileSystemOfADefaultTopology) {
  EXPECT_EQ(file_system_of(Topology()).name, kDefaultFileSystem);
}

TEST(FileSystemTable, RejectsAnUnknownNameAndListsTheValidOnes) {
  EXPECT_EQ(file_system_name_error("gfs2"), "");
  EXPECT_THAT(file_system_name_error("xfs"), testing::EndsWith("use gfs2, ocfs2"));
  EXPECT_THROW(file_system_named("xfs"), Error);
}

}  // namespace file_systems_test
}  // namespace o2lab
