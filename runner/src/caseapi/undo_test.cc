// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "caseapi/lab.h"

namespace o2lab {
namespace undo_test {

TEST(Undo, DestructorReportsAnErrorToTheHandler) {
  std::vector<std::string> reported;
  const auto report = [&](const std::exception& error) { reported.emplace_back(error.what()); };
  {
    const Undo undo([] { fail(ErrorKind::infra, "the path is gone"); }, report);
  }
  EXPECT_THAT(reported, testing::ElementsAre("the path is gone"));
  {
    Undo undo([] { fail(ErrorKind::infra, "once only"); }, report);
    EXPECT_THROW(undo.now(), Error);
    const Undo moved(std::move(undo));
  }
  EXPECT_THAT(reported, testing::SizeIs(1)) << "now() throws to its caller instead";
}

TEST(Undo, MovedGuardUndoesAndReportsOnce) {
  int undone = 0;
  int reported = 0;
  {
    Undo first(
        [&] {
          ++undone;
          fail(ErrorKind::infra, "no");
        },
        [&](const std::exception&) { ++reported; });
    const Undo second(std::move(first));
  }
  EXPECT_EQ(undone, 1);
  EXPECT_EQ(reported, 1);
}

}  // namespace undo_test
}  // namespace o2lab
