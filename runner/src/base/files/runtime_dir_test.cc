// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/files/runtime_dir.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/paths.h"

namespace o2lab {
namespace runtime_dir_test {

using testing::ElementsAre;

TEST(RuntimeDir, PrefersRamIfLogindDoesNotCleanIt) {
  EXPECT_THAT(runtime_dir_parent_candidates({"", 1000, false}), ElementsAre("/dev/shm", "/tmp"));
  EXPECT_THAT(runtime_dir_parent_candidates({"/run/user/1000", 1000, false}),
              ElementsAre("/run/user/1000", "/dev/shm", "/tmp"));
}

TEST(RuntimeDir, SurvivesTheUsersLogout) {
  EXPECT_THAT(runtime_dir_parent_candidates({"", 1000, true}), ElementsAre("/tmp"));
  EXPECT_THAT(runtime_dir_parent_candidates({"/run/user/1000", 1000, true}), ElementsAre("/tmp"));
  // For system users logind removes only /run/user/UID.
  EXPECT_THAT(runtime_dir_parent_candidates({"/run/user/0", 0, true}), ElementsAre("/dev/shm", "/tmp"));
  EXPECT_THAT(runtime_dir_parent_candidates({"", 998, true}), ElementsAre("/dev/shm", "/tmp"));
}

TEST(RuntimeDir, ServiceUsesItsOwnRuntimeDirectory) {
  EXPECT_THAT(runtime_dir_parent_candidates({"/run/o2lab", 1000, true}), ElementsAre("/run/o2lab", "/tmp"));
}

TEST(RuntimeDir, LeavesRoomForTheNamesOfSockets) {
  EXPECT_THAT(runtime_dir_parent_candidates({"/" + std::string(140, 'x'), 1000, false}),
              ElementsAre("/dev/shm", "/tmp"));
  EXPECT_THAT(runtime_dir_parent_candidates({"relative", 1000, false}), ElementsAre("/dev/shm", "/tmp"));
}

}  // namespace runtime_dir_test
}  // namespace o2lab
