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

TEST(FileSystemTable, RejectsAnAbilityThatNoFileSystemHas) {
  EXPECT_TRUE(file_system_named("ocfs2").has("reflink"));
  EXPECT_FALSE(file_system_named("gfs2").has("reflink"));
  EXPECT_TRUE(file_system_named("gfs2").has("gfs2"));
  EXPECT_THROW(file_system_named("gfs2").has("reflinks"), Error);
}

TEST(FileSystemTable, TranslatesFeaturesAndOptionsToMountOptions) {
  const std::vector<std::string> features{"refcount", "usrquota", "grpquota"};
  const std::vector<std::string> options{"barrier=1", "nointr", "commit=60"};
  EXPECT_EQ(file_system_named("ocfs2").mount_options_for(features, options), options);
  EXPECT_THAT(file_system_named("gfs2").mount_options_for(features, options),
              testing::ElementsAre("quota=on", "commit=60"));
}

}  // namespace file_systems_test
}  // namespace o2lab
